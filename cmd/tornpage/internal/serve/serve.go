package serve

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/serve"
	"tornpage/internal/textin"
)

const passwordEnv = "TORNPAGE_PASSWORD"

type serveFlags struct {
	serve.Options
	set          []string
	passwordFile string
	userFiles    map[string]string
	config       app.ConfigFlag
}

func ServeCommand(a *app.App) *cobra.Command {
	var f serveFlags
	c := &cobra.Command{
		Use:   "serve DESIGN",
		Short: "Run a design as a real server for psql, pgbench and other PostgreSQL clients",
		Long: `Serve starts one process for each node of a design, on real files and sockets,
and accepts PostgreSQL clients. A process that dies is restarted. Ctrl-C shuts
the server down. A design with replicas also prints a read-only port.

Connect as user postgres to database postgres. Without a password, only your own
account can connect, and only on loopback.`,
		Example: `  tornpage serve quorum --data DIR --port 5433
  tornpage serve local --data DIR --cache shmem --set shared_buffers=1GB`,
		Args: app.Exactly(1, "a design, such as local"),
		RunE: func(c *cobra.Command, args []string) error {
			const hint = "try: tornpage serve --help"
			f.Design, f.OnEvent = args[0], func(e serve.Event) { printServeEvent(a, e) }
			if err := f.resolve(a.Env(passwordEnv)); err != nil {
				return app.Usage(err, hint)
			}
			f.config.Serves = true
			if err := f.config.Apply(a, &f.Settings, nil, f.AddDefaults); err != nil {
				return app.Usage(err, hint)
			}
			f.SessionDefaults = f.config.SessionDefaults()
			if limit := f.config.MaxConnections; limit > 0 && !c.Flags().Changed("max-connections") {
				f.MaxConnections = limit
			}
			err := f.config.Explain(serve.Run(c.Context(), f.Options), f.Settings)
			if _, invalid := errors.AsType[serve.OptionError](err); invalid {
				return app.Usage(err, hint)
			} else if err != nil {
				return &app.ExitError{Code: app.ExitUnknown, Err: err}
			}
			return nil
		},
	}
	flags := c.Flags()
	flags.StringVar(&f.Data, "data", "", "data directory, created if missing (required)")
	flags.StringVar(&f.Listen, "listen", "127.0.0.1", "IP address to listen on; * for all")
	flags.Uint16Var(&f.Port, "port", 5433, "TCP port; 0 picks a free one")
	flags.Uint16Var(&f.ReaderPort, "reader-port", 0, "TCP port of read-only sessions on the replicas; 0 picks a free one")
	flags.StringVar(&f.Cache, "cache", "", "put the query cache in front, stored in shmem or memcached")
	flags.IntVar(&f.MaxConnections, "max-connections", 100, "limit on concurrent sessions of the writer, and of each replica")
	flags.StringArrayVar(&f.set, "set", nil, "change a setting of the design, as KEY=VALUE; repeatable")
	f.config.Add(c)
	flags.StringVar(&f.passwordFile, "password-file", "", "file with the password of user postgres (or set "+passwordEnv+")")
	flags.StringToStringVar(&f.userFiles, "user-password-file", nil, "password of another user, as `USER=FILE`; repeatable")
	flags.StringVar(&f.MasterKeyFile, "master-key-file", "", "encrypt the data at rest; the file holds 64 hexadecimal digits")
	flags.StringVar(&f.TLSCert, "tls-cert", "", "PEM certificate chain; enables TLS")
	flags.StringVar(&f.TLSKey, "tls-key", "", "PEM private key")
	flags.BoolVar(&f.RequireTLS, "require-tls", false, "reject unencrypted connections")
	return c
}

// resolve fills the settings and passwords of the options.
func (f *serveFlags) resolve(envPassword string) (err error) {
	if f.Settings, err = app.ParseSettings(f.set); err != nil {
		return err
	}
	f.Passwords = map[string]string{}
	for user, file := range f.userFiles {
		f.PasswordFiles = append(f.PasswordFiles, file)
		if f.Passwords[user], err = readPassword(file); err != nil {
			return err
		}
	}
	if f.passwordFile != "" {
		f.PasswordFiles = append(f.PasswordFiles, f.passwordFile)
		f.Passwords[serve.Superuser], err = readPassword(f.passwordFile)
	} else if envPassword != "" {
		f.Passwords[serve.Superuser] = envPassword
	}
	return err
}

// readPassword returns the only line of a file.
func readPassword(path string) (string, error) {
	const maxSize = 4096
	data, err := textin.ReadFile(path, 1<<20)
	if err != nil {
		return "", err
	}
	text, err := textin.Decode(string(data))
	password := strings.Trim(text, "\n")
	if err != nil || password == "" || len(data) > maxSize || strings.Contains(password, "\n") {
		return "", fmt.Errorf("%s: expected a password on one line of at most %d bytes", path, maxSize)
	}
	if at := textin.IndexInvalid(text); at >= 0 {
		return "", fmt.Errorf("%s:%d: %w", path, 1+strings.Count(text[:at], "\n"), textin.ErrNotUTF8)
	}
	return password, nil
}

func printServeEvent(a *app.App, e serve.Event) {
	if a.JSON {
		_ = json.NewEncoder(a.Out).Encode(e) // the server outlives its output
		return
	}
	switch e.Kind {
	case serve.Warning:
		fmt.Fprintf(a.Out, "%s %s\n", a.Paint(app.Yellow, "Warning:"), e.Reason)
	case serve.Started:
		fmt.Fprintf(a.Out, "%-12s pid %-8d log %s\n", e.Process, e.PID, e.Log)
	case serve.Ready:
		fmt.Fprintf(a.Out, "%s %s\n", a.Paint(app.Green, "Ready:"), e.URL)
		if strings.Contains(e.URL, "passfile=") { // the usual psql command would ask for a password
			fmt.Fprintf(a.Out, "Connect with: psql '%s'\n", e.URL)
		}
	case serve.ReadOnly:
		fmt.Fprintf(a.Out, "%s %s\n", a.Paint(app.Green, "Read-only:"), e.URL)
	case serve.Exited:
		fmt.Fprintf(a.Out, "%s (pid %d) exited: %s\n", a.Paint(app.Yellow, e.Process), e.PID, e.Reason)
	case serve.Restarted:
		fmt.Fprintf(a.Out, "%s restarted as pid %d\n", e.Process, e.PID)
	case serve.Stopping:
		fmt.Fprintln(a.Out, "Shutting down")
	case serve.Stopped:
		fmt.Fprintln(a.Out, "Stopped")
	}
}
