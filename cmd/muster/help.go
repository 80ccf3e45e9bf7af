package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/musterdb/muster/cmd/internal/render"
	"github.com/musterdb/muster/cmd/internal/shell"
	"github.com/musterdb/muster/query/diag"
)

// helpCmd explains the program and its language. It needs no server.
type helpCmd struct {
	Topic []string `arg:"" optional:"" help:"A command of muster or of its shell, a statement, an operator or a function."`
}

// Help is the example that --help shows.
func (helpCmd) Help() string {
	return "Examples:\n  muster help admin backup\n  muster help shell\n  muster help create segment\n  muster help date_trunc"
}

// Run prints the help of a command of muster if the topic names one, and otherwise what the shell says of it.
func (c *helpCmd) Run(ctx context.Context, io streams, line *kong.Context) error {
	topic := strings.Join(c.Topic, " ")
	if path := strings.Fields(topic); isCommand(line.Model.Node, path) {
		return printUsage(ctx, path, io)
	}
	text := shell.HelpOn(topic)
	if text == "" {
		return unknownTopic(topic, line.Model.Node)
	}
	_, err := fmt.Fprint(io.out, text)
	return err
}

// isCommand tells whether the words lead from a command to one below it. No words lead to the command itself.
func isCommand(command *kong.Node, words []string) bool {
	for _, word := range words {
		i := slices.IndexFunc(command.Children, func(n *kong.Node) bool { return n.Name == word })
		if i < 0 {
			return false
		}
		command = command.Children[i]
	}
	return true
}

// printUsage prints what --help prints after the path of a command. For the shell it adds the shell's own commands.
func printUsage(ctx context.Context, path []string, io streams) error {
	if code := run(ctx, append(slices.Clone(path), "--help"), io); code != exitOK {
		return &exitError{code: code}
	}
	if !slices.Equal(path, []string{"shell"}) {
		return nil
	}
	_, err := fmt.Fprint(io.out, "\n"+shell.Overview(render.Style{}))
	return err
}

func unknownTopic(topic string, program *kong.Node) error {
	hint := "muster help lists the commands, and muster help shell those of the shell"
	if meant, ok := diag.Suggest(topic, append(nextWords(program), shell.HelpTopics()...)); ok {
		hint = fmt.Sprintf("did you mean %q?", meant)
	}
	return usagef("there is no help on %q; %s", topic, hint)
}
