package main

import (
	"context"
	"os"

	"github.com/musterdb/muster/cmd/internal/shell"
)

// shellCmd is the interactive shell.
type shellCmd struct {
	Base    string   `help:"Base to begin with." env:"MUSTER_BASE" placeholder:"NAME"`
	Command []string `short:"c" help:"Run statements or a backslash command, then exit; may be repeated." placeholder:"STMT" sep:"none"`
	File    string   `short:"f" help:"File of statements and commands to run; - reads standard input." placeholder:"FILE"`

	Server serverFlags `embed:""`
	Reads  readFlags   `embed:""`
}

// Help is the example that --help shows.
func (shellCmd) Help() string {
	return `Examples:
  muster shell --base shop
  muster shell --base shop -c "SELECT country, count(*) FROM contacts GROUP BY country" -c "\chart"
  echo "COUNT country = 'DE'" | muster shell --base shop

Exit codes: 0 done, 1 a statement failed, 2 the command line is wrong, 3 the server cannot be reached.`
}

// Run opens the shell.
func (c *shellCmd) Run(ctx context.Context, io streams) error {
	server, err := c.Server.connect(ctx, io)
	if err == nil {
		err = c.Reads.apply(server)
	}
	if err != nil {
		return err
	}
	return shell.Run(ctx, shell.Config{
		Client: server, Base: c.Base, In: os.Stdin, Out: io.out, Err: io.err,
		Terminal: isTerminal(os.Stdin) && io.out == os.Stdout && isTerminal(os.Stdout) && io.terminal,
		Script:   c.Command, File: c.File,
	})
}
