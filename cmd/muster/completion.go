package main

import (
	"embed"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// The scripts know no command or flag. They ask muster candidates, so that they never get out of date.
//
//go:embed packaging/completion
var completionScripts embed.FS

// completionCmd prints the script of a shell.
type completionCmd struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
}

// Help is the example that --help shows.
func (completionCmd) Help() string {
	return "Example, for ~/.bashrc or, behind compinit, ~/.zshrc:\n  eval \"$(muster completion bash)\""
}

// Run prints the script.
func (c *completionCmd) Run(io streams) error {
	script, err := completionScripts.ReadFile("packaging/completion/muster." + c.Shell)
	if err == nil {
		_, err = io.out.Write(script)
	}
	return err
}

// candidatesCmd lists what may complete the last of some words. Where it lists nothing, the shell offers files.
type candidatesCmd struct {
	Words []string `arg:"" optional:"" help:"The words behind muster, up to the cursor."`
}

// Run prints one candidate a line.
func (c *candidatesCmd) Run(io streams, line *kong.Context) error {
	for _, word := range candidates(line.Model.Node, c.Words) {
		if _, err := fmt.Fprintln(io.out, word); err != nil {
			return err
		}
	}
	return nil
}

func candidates(command *kong.Node, words []string) []string {
	if len(words) == 0 {
		return nil
	}
	typed := words[len(words)-1]
	var awaitsValue *kong.Flag
	for _, word := range words[:len(words)-1] {
		switch flag := flagNamed(command, word); {
		case word == "=": // bash splits --log=debug into three words
		case awaitsValue != nil:
			awaitsValue = nil
		case flag != nil && !flag.IsBool():
			awaitsValue = flag
		default:
			if i := slices.IndexFunc(command.Children, func(n *kong.Node) bool { return n.Name == word }); i >= 0 {
				command = command.Children[i]
			}
		}
	}
	var offered []string
	switch name, _, hasValue := strings.Cut(typed, "="); {
	case awaitsValue != nil:
		offered, typed = choices("", awaitsValue.Value), strings.TrimPrefix(typed, "=")
	case hasValue && flagNamed(command, name) != nil:
		offered = choices(name+"=", flagNamed(command, name).Value)
	case strings.HasPrefix(typed, "-"):
		for _, flag := range slices.Concat(command.AllFlags(true)...) {
			offered = append(offered, "--"+flag.Name)
		}
	default:
		offered = nextWords(command)
	}
	return slices.DeleteFunc(offered, func(word string) bool { return !strings.HasPrefix(word, typed) })
}

// flagNamed returns the flag of a command that a word such as --log or -c names, or nil.
func flagNamed(command *kong.Node, word string) *kong.Flag {
	for _, flag := range slices.Concat(command.AllFlags(false)...) {
		if word == "--"+flag.Name || flag.Short != 0 && word == "-"+string(flag.Short) {
			return flag
		}
	}
	return nil
}

// nextWords returns the commands below a command, and the choices of its arguments.
func nextWords(command *kong.Node) (words []string) {
	for _, child := range command.Children {
		if !child.Hidden {
			words = append(words, child.Name)
		}
	}
	for _, argument := range command.Positional {
		words = append(words, choices("", argument)...)
	}
	return words
}

// choices returns each value that is allowed behind a prefix; nothing if any value is.
func choices(prefix string, v *kong.Value) (words []string) {
	for _, choice := range v.EnumSlice() {
		if choice != "" {
			words = append(words, prefix+choice)
		}
	}
	return words
}
