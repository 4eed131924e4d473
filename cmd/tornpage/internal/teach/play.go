package teach

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/source"
	"tornpage/experiments/demo/playground"
	"tornpage/internal/program"
)

func PlayCommand(a *app.App) *cobra.Command {
	var out, sourceDir string
	var port uint16
	c := &cobra.Command{
		Use:   "play",
		Short: "Break a simulated cluster in the browser",
		Long: `Serve the playground on loopback, or write it as a static site with --out.
The simulator runs in the browser as WebAssembly. A release archive includes the
playground; otherwise it is compiled, which needs Go. Visitors need only a browser.`,
		Args: app.Exactly(0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			if out != "" {
				return writePlayground(c.Context(), a, sourceDir, out)
			}
			return servePlayground(c.Context(), a, sourceDir, port)
		},
	}
	c.Flags().StringVar(&out, "out", "", "write a static site to `DIR` instead of serving it")
	c.Flags().StringVar(&sourceDir, "source", "", source.FlagUsage)
	c.Flags().Uint16Var(&port, "port", 8192, "port on 127.0.0.1; 0 picks a free one")
	c.MarkFlagsMutuallyExclusive("out", "port")
	return c
}

func buildPlayground(ctx context.Context, a *app.App, sourceDir string) (playground.Site, error) {
	const hint = "name a checkout with --source DIR and have go on PATH; tornpage demo NAME --html FILE needs neither"
	if sourceDir == "" {
		if site := readRelease(); site != nil {
			return site, nil
		}
	}
	root, err := source.Find(ctx, cmp.Or(sourceDir, a.Env(source.Env)))
	if err != nil {
		return nil, app.Unknown(fmt.Errorf("the playground must be compiled: %w", err), hint)
	}
	if !a.JSON {
		fmt.Fprintln(a.Err, "Compiling the simulator to WebAssembly. The first build can take a few minutes.")
	}
	step, done := a.Progress(uint64(playground.BuildSteps), "building")
	defer done()
	site, err := playground.Build(ctx, root, step)
	if ctx.Err() != nil {
		return nil, app.ErrInterrupted
	}
	if err != nil {
		return nil, app.Unknown(err, hint)
	}
	return site, nil
}

func writePlayground(ctx context.Context, a *app.App, sourceDir, dir string) error {
	const hint = "choose another directory with --out"
	if err := playground.CheckDir(dir); err != nil {
		return app.Usage(err, hint)
	}
	site, err := buildPlayground(ctx, a, sourceDir)
	if err != nil {
		return err
	}
	if err := site.Write(dir); err != nil {
		return app.Unknown(err, hint)
	}
	index := filepath.Join(dir, "index.html")
	if a.JSON {
		return a.PrintJSON(map[string]string{"index": index})
	}
	fmt.Fprintf(a.Out, "Wrote the playground. Open %s, or copy the directory to any web server.\n", index)
	return nil
}

func servePlayground(ctx context.Context, a *app.App, sourceDir string, port uint16) error {
	listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return app.Unknown(err, "choose another port with --port, or --port 0 for any")
	}
	defer func() { _ = listener.Close() }()
	site, err := buildPlayground(ctx, a, sourceDir)
	if err != nil {
		return err
	}
	url := "http://" + listener.Addr().String() + "/"
	if !a.JSON {
		fmt.Fprintf(a.Out, "The playground is at %s (Ctrl-C stops it)\n", url)
	} else if err := a.PrintJSON(map[string]string{"url": url}); err != nil {
		return err
	}
	return site.Serve(ctx, listener)
}

// readRelease returns the playground of the release archive, or nil if there is none.
func readRelease() playground.Site {
	dir := source.InRelease("playground")
	files, err := os.ReadDir(dir)
	if err != nil || !program.IsRelease() {
		return nil
	}
	site := playground.Site{}
	for _, f := range files {
		if site[f.Name()], err = os.ReadFile(filepath.Join(dir, f.Name())); err != nil {
			return nil
		}
	}
	return site
}
