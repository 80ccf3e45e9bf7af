package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// notInFile are the flags of serve that only its command line may have.
var notInFile = []string{"config", "check", "help"}

// optionsFile reads options from lines of name = value; # begins a comment.
func optionsFile(r io.Reader) (kong.Resolver, error) {
	f := fileOptions{}
	lines := bufio.NewScanner(r)
	for n := 1; lines.Scan(); n++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		name = strings.TrimSpace(name)
		if _, twice := f[name]; !ok || name == "" || twice {
			return nil, fmt.Errorf("line %d is not one of name = value, each name once: %q", n, line)
		}
		f[name] = strings.TrimSpace(value)
	}
	return f, lines.Err()
}

// fileOptions are options by the names of their flags.
type fileOptions map[string]string

// Validate refuses names that no option of the server has.
func (f fileOptions) Validate(app *kong.Application) error {
	known := map[string]bool{}
	for _, c := range app.Children {
		for _, flag := range c.Flags {
			known[flag.Name] = known[flag.Name] || c.Name == "serve" && !slices.Contains(notInFile, flag.Name)
		}
	}
	for name := range f {
		if !known[name] {
			return usagef("the file of options has %q, which is none; muster serve --help lists them, without their dashes", name)
		}
	}
	return nil
}

// Resolve returns an option's value unless the environment has one.
func (f fileOptions) Resolve(_ *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
	for _, name := range flag.Envs {
		if _, set := os.LookupEnv(name); set {
			return nil, nil
		}
	}
	if value, ok := f[flag.Name]; ok {
		return value, nil
	}
	return nil, nil
}
