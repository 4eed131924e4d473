package commands

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/internal/suggest"
)

const otherGroup = "Other"

// The overview gives a summary of these commands, and only names the others.
var mainCommands = []string{"hunt", "list", "run", "replay", "study", "demo", "lab", "play"}

// setUpHelp makes help fit 80 columns, and makes an unknown help topic a usage error.
func setUpHelp(a *app.App, root *cobra.Command) {
	writeHelp := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		var help strings.Builder
		out := c.OutOrStdout()
		c.SetOut(&help)
		if c == root {
			help.WriteString(overview(root))
		} else {
			writeHelp(c, args)
		}
		c.SetOut(out)
		fmt.Fprint(out, app.FoldLines(reflow(help.String(), a.ReportWidth()), a.ReportWidth()))
	})
	root.InitDefaultHelpCmd()
	for _, c := range root.Commands() {
		if c.Name() == "help" {
			c.Args = checkHelpTopic
		}
	}
}

// overview returns the help of the root command, which must fit one screen.
func overview(root *cobra.Command) string {
	help := fmt.Sprintf("%s\n\nUsage: %s COMMAND [flags]\n\n", root.Long, root.CommandPath())
	names, summaries := map[string][]string{}, map[string]string{}
	for _, c := range root.Commands() {
		if slices.Contains(mainCommands, c.Name()) {
			summaries[c.GroupID] += fmt.Sprintf("  %-7s %s\n", c.Name(), c.Short)
		} else {
			names[c.GroupID] = append(names[c.GroupID], c.Name())
		}
	}

	for _, g := range root.Groups() {
		others := strings.Join(names[g.ID], ", ")
		switch {
		case summaries[g.ID] == "":
			help += fmt.Sprintf("%s: %s\n", g.Title, others)
		case others == "":
			help += fmt.Sprintf("%s:\n%s", g.Title, summaries[g.ID])
		default:
			help += fmt.Sprintf("%s:\n%s  Also: %s\n", g.Title, summaries[g.ID], others)
		}
	}
	return help + "\n" + root.Flags().FlagUsages()
}

func checkHelpTopic(help *cobra.Command, args []string) error {
	topic, rest, _ := help.Root().Find(args)
	if len(rest) == 0 || !topic.HasSubCommands() {
		return nil
	}
	var names []string
	for _, c := range topic.Commands() {
		if !c.Hidden {
			names = append(names, c.Name())
		}
	}
	return app.Usage(suggest.Unknown("command", rest[0], names), "try: "+topic.CommandPath()+" --help")
}

// reflow fills the paragraphs of prose that have a line wider than width. It leaves
// those with indented lines alone, which are lists or examples.
func reflow(help string, width int) string {
	paragraphs := strings.Split(help, "\n\n")
	for i, p := range paragraphs {
		if text.LongestLineLen(p) <= width || strings.Contains("\n"+p, "\n ") {
			continue
		}
		lines := strings.Split(text.WrapSoft(strings.Join(strings.Fields(p), " "), width), "\n")
		for n := range lines {
			lines[n] = strings.TrimRight(lines[n], " ")
		}
		paragraphs[i] = strings.Join(lines, "\n") + p[len(strings.TrimRight(p, "\n")):]
	}
	return strings.Join(paragraphs, "\n\n")
}
