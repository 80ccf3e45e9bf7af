// Command muster is the one binary of Muster: the server, the query tool, the generator of synthetic
// bases, the demo and the benchmark.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"reflect"
	"strconv"
	"syscall"

	"github.com/alecthomas/kong"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/node"
	_ "github.com/musterdb/muster/cmd/internal/firstheap" // short commands need no collection
	"github.com/musterdb/muster/cmd/internal/render"
	"github.com/musterdb/muster/cmd/internal/session"
)

// Exit codes, the same for every command.
const (
	exitOK      = 0
	exitFailed  = 1 // the statement or the command failed
	exitUsage   = 2 // the command line is wrong
	exitConnect = 3 // the server cannot be reached

	exitUnwell   = 4 // the cluster serves, but is not settled or has an alarm; or a node may not stop
	exitNoLeader = 5 // a group of the cluster has no leader

	// exitBadOptions is the exitUsage of serve. Go exits with 2 after a crash, and a service manager must tell the two apart.
	exitBadOptions = 78
)

// cli is the command line.
type cli struct {
	Serve   serveCmd   `cmd:"" help:"Run the server."`
	Shell   shellCmd   `cmd:"" help:"Open an interactive shell on a server."`
	Query   queryCmd   `cmd:"" help:"Run statements on a server, or load files into it."`
	Dump    dumpCmd    `cmd:"" help:"Dump the schema and other definitions of a base as a script."`
	Login   loginCmd   `cmd:"" help:"Save a server's URL and credentials for later commands."`
	Logout  logoutCmd  `cmd:"" help:"Remove saved credentials."`
	Backup  backupCmd  `cmd:"" help:"Copy a running server's data into a new folder. For incremental backups, use admin backup."`
	Admin   adminCmd   `cmd:"" help:"Administer clusters, backups and certificates."`
	Gen     genCmd     `cmd:"" help:"Write a synthetic base to files."`
	Demo    demoCmd    `cmd:"" help:"Open a shell on a sample shop in memory."`
	Bench   benchCmd   `cmd:"" help:"Measure load, memory, restart and queries."`
	Version versionCmd `cmd:"" help:"Print the version."`
	Help    helpCmd    `cmd:"" help:"Explain a command, a statement or a function."`

	Completion completionCmd `cmd:"" help:"Print a completion script for bash, zsh or fish."`
	Candidates candidatesCmd `cmd:"" hidden:"" help:"List what may complete the last word, for those scripts."`
}

// streams are where a command reads and writes; tests give their own.
type streams struct {
	out, err io.Writer
	terminal bool // err is a terminal: progress may be drawn
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	code := run(ctx, os.Args[1:], streams{out: os.Stdout, err: os.Stderr, terminal: isTerminal(os.Stderr)})
	stop()
	os.Exit(code)
}

// run carries out a command line and returns the exit code.
func run(ctx context.Context, args []string, io streams) int {
	if len(args) == 0 {
		args = []string{"--help"}
	}
	if args[0] == "--version" {
		args = append([]string{"version"}, args[1:]...)
	}
	if args[0] != "serve" { // it tunes the collector for its limit of memory
		node.TuneCollector()
	}
	code := runCommand(ctx, args, io)
	if code == exitUsage && args[0] == "serve" {
		return exitBadOptions
	}
	return code
}

func runCommand(ctx context.Context, args []string, io streams) int {
	exited := -1
	parser, err := newParser(grammarOf(args[0]), kong.Writers(io.out, io.err),
		kong.Exit(func(code int) { exited = code }), kong.BindTo(ctx, (*context.Context)(nil)), kong.Bind(io))
	if err != nil {
		fmt.Fprintln(io.err, err)
		return exitFailed
	}
	parsed, err := parser.Parse(args)
	if exited >= 0 {
		return exited
	}
	if err != nil {
		fmt.Fprintf(io.err, "muster: %v\nmuster --help shows the commands\n", err)
		return exitUsage
	}
	return exitCode(parsed.Run(), io)
}

// grammarOf returns a new cli, or only its command query. Scripts start that many times, and building the grammar of all commands would
// take a third of each start.
func grammarOf(command string) any {
	if command != "query" {
		return new(cli)
	}
	query, _ := reflect.TypeFor[cli]().FieldByName("Query")
	return reflect.New(reflect.StructOf([]reflect.StructField{query})).Interface()
}

// newParser returns what reads a command line, the environment and the file of options into c, which points to a cli or a part of one.
func newParser(c any, more ...kong.Option) (*kong.Kong, error) {
	return kong.New(c, append(more, kong.Name("muster"), kong.Description(description), kong.ConfigureHelp(kong.HelpOptions{Compact: true}),
		kong.UsageOnError(), kong.Configuration(optionsFile), kong.Vars{"leaves": strconv.Itoa(usualLeaves)})...)
}

const description = `Muster is a segmentation database: it counts and lists the contacts of a segment exactly, most of them in milliseconds.

Try it on a sample shop:

    muster demo

Or begin with your own data:

    muster serve --data ./data
    muster query -c "CREATE BASE shop"
    muster query --base shop -c "COUNT country = 'PL' AND DID purchase WITHIN 30d"`

// exitCode prints an error as people read it and returns the code for it.
func exitCode(err error, io streams) int {
	if err == nil {
		return exitOK
	}
	if exit, ok := errors.AsType[*exitError](err); ok {
		if exit.msg != "" {
			fmt.Fprintf(io.err, "muster: %s\n", render.Style{}.Lines(exit.msg))
		}
		return exit.code
	}
	var usage *usageError
	var unreachable *client.ConnectError
	switch {
	case errors.As(err, &usage):
		fmt.Fprintf(io.err, "muster: %s\n", render.Style{}.Lines(err.Error()))
		return exitUsage
	case errors.As(err, &unreachable):
		fmt.Fprintf(io.err, "muster: %s\n", render.Style{}.Lines(err.Error()))
		return exitConnect
	}
	// The message shows a part of the statement, which may hold what a terminal obeys.
	fmt.Fprintln(io.err, render.Style{}.Lines(session.Rendered(err)))
	return exitFailed
}

// exitError ends a command with a code of its own. The message is empty if the command has printed all there is to say.
type exitError struct {
	code int
	msg  string
}

// Error returns the message.
func (e *exitError) Error() string { return e.msg }

// usageError is a command line that cannot be carried out.
type usageError struct{ msg string }

// Error returns the message.
func (e *usageError) Error() string { return e.msg }

func usagef(format string, args ...any) error { return &usageError{fmt.Sprintf(format, args...)} }
