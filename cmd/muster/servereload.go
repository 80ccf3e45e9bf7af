package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/alecthomas/kong"

	"github.com/musterdb/muster/cluster/node"
)

// adjustable holds the options that can change while the server runs.
type adjustable struct {
	level slog.LevelVar
	slow  atomic.Int64 // a time.Duration
}

// values returns them by their names, written as options are.
func (a *adjustable) values() map[string]string {
	return map[string]string{"log": strings.ToLower(a.level.Level().String()), "slow": a.currentSlow().String()}
}

func (a *adjustable) set(c *serveCmd) {
	var level slog.Level
	_ = level.UnmarshalText([]byte(c.Log)) // the parser allows only names of levels
	a.level.Set(level)
	a.slow.Store(int64(c.Slow))
}

func (a *adjustable) currentSlow() time.Duration { return time.Duration(a.slow.Load()) }

// reloader reads the options and the certificates of a running server again.
type reloader struct {
	serving *serving
	args    []string
	atStart map[string]string // the value of each option, by its name
}

func newReloader(s *serving, line *kong.Context) *reloader {
	return &reloader{serving: s, args: line.Args, atStart: optionValues(line)}
}

func optionValues(line *kong.Context) map[string]string {
	values := map[string]string{}
	for _, flag := range line.Flags() {
		values[flag.Name] = fmt.Sprint(flag.Target.Interface())
	}
	return values
}

// reload takes over what can change, unless the server could not start with the files as they are. The log says what has happened
// at every level, because an operator has asked.
func (r *reloader) reload() {
	logger := newLogger(r.serving.io, slog.LevelInfo)
	next, values, err := r.read()
	if err == nil {
		err = r.serving.security.reload()
	}
	if err != nil {
		logger.Error("not reloaded; the server goes on as it was", "err", err)
		return
	}
	changed, pending := r.compare(values)
	r.serving.adjustable.set(next)
	said := []any{"changed", cmp.Or(strings.Join(changed, ", "), "no option")}
	if certificate := r.serving.security.server; certificate != nil {
		said = append(said, "certificate_expires", certificate.Expires())
	}
	if len(pending) > 0 {
		logger.Warn("reloaded, but some options need a restart", append(said, "needs_restart", strings.Join(pending, ", "))...)
		return
	}
	logger.Info("reloaded", said...)
}

// read returns the options that a start would have now.
func (r *reloader) read() (*serveCmd, map[string]string, error) {
	var c cli
	parser, err := newParser(&c)
	if err != nil {
		return nil, nil, err
	}
	line, err := parser.Parse(r.args)
	if err != nil {
		return nil, nil, err
	}
	values := optionValues(line)
	return &c.Serve, values, c.Serve.check(context.Background())
}

// compare describes the changes of adjustable options, and names the other options that differ from the start.
func (r *reloader) compare(values map[string]string) (changed, pending []string) {
	inForce := r.serving.adjustable.values()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch old, adjustable := inForce[name]; {
		case adjustable && old != values[name]:
			changed = append(changed, fmt.Sprintf("%s from %s to %s", name, old, values[name]))
		case !adjustable && r.atStart[name] != values[name]:
			pending = append(pending, name)
		}
	}
	return changed, pending
}

// reload reads the files of the certificates now.
func (s security) reload() (err error) {
	if s.set != nil {
		err = s.set.Reload()
	}
	if s.server != nil && (s.set == nil || s.server != s.set.Server) {
		err = errors.Join(err, s.server.Reload())
	}
	return err
}

// check returns what a start would refuse in the options and in the files that they name. It opens no port and no data folder.
func (c *serveCmd) check(ctx context.Context) error {
	s := &serving{logger: slog.New(slog.DiscardHandler)}
	if err := cmp.Or(c.checkData(ctx, s), c.openSecurity(ctx, s)); err != nil {
		return err
	}
	if s.security.login && !c.Security.RecoverAdmin {
		if _, err := readSecret("--admin-token-file", c.Security.AdminTokenFile); err != nil {
			return err
		}
	}
	_, err := c.Triggers.guard()
	return cmp.Or(err, c.Backups.configure(&node.Config{Dir: c.Data}), c.Cluster.check(s.security.set), c.Cluster.checkTiming())
}

// reportCheck is serve --check.
func (c *serveCmd) reportCheck(ctx context.Context, io streams) error {
	if err := c.check(ctx); err != nil {
		return err
	}
	_, err := fmt.Fprintln(io.out, "the options are valid")
	return err
}
