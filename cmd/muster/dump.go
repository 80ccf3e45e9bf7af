package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

// dumpCmd prints the answer of SHOW DEFINITIONS as a script.
type dumpCmd struct {
	Base        string `help:"Base whose definitions are printed." env:"MUSTER_BASE" required:"" placeholder:"NAME"`
	WithoutBase bool   `help:"Leave out CREATE BASE and USE, so that the script runs in any base."`
	Output      string `short:"o" help:"File for the script, instead of standard output." placeholder:"FILE"`

	Server serverFlags `embed:""`
}

// Help is the example that --help shows.
func (dumpCmd) Help() string {
	return `Examples:
  muster dump --base shop -o shop.sql
  muster query --url https://other.example:7070 -f shop.sql --param welcome_url=https://mail.example/hook

The script has no contacts and no secrets. Its comments name the parameters that stand for those.`
}

// Run asks for the definitions and prints them.
func (c *dumpCmd) Run(ctx context.Context, io streams) error {
	server, err := c.Server.connect(ctx, io)
	if err != nil {
		return err
	}
	answer, err := server.Ask(ctx, client.Statement{Base: c.Base, Text: "SHOW DEFINITIONS"}, "json")
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	// The answer is read whole first: a script that breaks off between two statements would look complete.
	var table struct {
		Rows  [][1]string
		Stats struct{ Warnings []struct{ Message string } }
	}
	if err := json.NewDecoder(answer.Body).Decode(&table); err != nil {
		return fmt.Errorf("the definitions did not arrive whole: %w", err)
	}
	for _, w := range table.Stats.Warnings {
		fmt.Fprintln(io.err, "note:", w.Message)
	}
	const statementsOfBase = 2
	if c.WithoutBase {
		table.Rows = table.Rows[min(statementsOfBase, len(table.Rows)):]
	}
	if slices.ContainsFunc(table.Rows, func(row [1]string) bool { return dependsOnDialect(row[0]) }) {
		table.Rows = slices.Insert(table.Rows, 0, [1]string{"SET muster.dialect = 'muster';"})
	}
	out, err := createOutput(c.Output, io.out)
	if err != nil {
		return err
	}
	for i, row := range table.Rows {
		before := ""
		if i > 0 && strings.HasPrefix(row[0], "--") {
			before = "\n"
		}
		if _, err := fmt.Fprint(out, before, row[0], "\n"); err != nil {
			return errors.Join(err, out.abort())
		}
	}
	return out.commit()
}

// dependsOnDialect says whether a session in the dialect postgresql might store another definition than a script has.
func dependsOnDialect(script string) (depends bool) {
	for part := range parse.Script(script) {
		if part.Err != nil { // it comes from a newer server
			return true
		}
		for _, root := range ast.Expressions(part.Stmt) {
			_, isLiteral := root.(*ast.Literal)
			depends = depends || !isLiteral
		}
	}
	return depends
}
