package api

import (
	"bytes"
	"context"
	"log/slog"
	"runtime/pprof"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/query/diag"
)

// This file has an administrator's tools for a server in trouble. None of them needs a quorum.

// CPUProfile names the profile that is taken over some time, as Go's tools do. All others are of one moment.
const CPUProfile = "profile"

const longestProfile = 5 * time.Minute

var profiles = []string{CPUProfile, "heap", "allocs", "goroutine", "threadcreate"}

// ProfileRequest selects a profile of the process.
type ProfileRequest struct {
	Name     string
	Duration time.Duration // of CPUProfile
	Debug    int           // of the others: 0 is the format of pprof, 1 text, 2 for goroutine the stacks as in a panic
}

func (p ProfileRequest) check() error {
	switch {
	case !slices.Contains(profiles, p.Name):
		return diag.New(diag.Name, diag.Span{}, "there is no profile %.80q", p.Name).WithHint("choose one of %s", strings.Join(profiles, ", "))
	case p.Name == CPUProfile && (p.Duration <= 0 || p.Duration > longestProfile):
		return diag.New(diag.Invalid, diag.Span{}, "a profile of the CPU takes between 1 and %.0f seconds", longestProfile.Seconds())
	case p.Name != CPUProfile && p.Duration != 0:
		return diag.New(diag.Invalid, diag.Span{}, "the profile %s is of one moment, and takes no seconds", p.Name).WithHint("take two, and compare them with go tool pprof -base")
	case p.Debug < 0 || p.Debug > 2 || p.Name == CPUProfile && p.Debug != 0:
		return diag.New(diag.Invalid, diag.Span{}, "debug is 0, 1 or 2, and a profile of the CPU has only 0")
	}
	return nil
}

// Profile returns a profile of this process. It has the names of functions and their costs, and no data.
func (s *Session) Profile(ctx context.Context, p ProfileRequest) ([]byte, error) {
	rule := policy.Server("profile")
	// The action goes into the audit log, so it gets only a name that is known.
	if slices.Contains(profiles, p.Name) {
		rule.Action += " " + p.Name
	}
	return guardedLocally(ctx, s, rule.AuditedFirst(), "", func(ctx context.Context) ([]byte, error) {
		if err := p.check(); err != nil {
			return nil, err
		}
		s.cfg.Logger.Info("an operator takes a profile", s.logAttrs("profile", p.Name)...)
		if p.Name == CPUProfile {
			return s.profileCPU(ctx, p.Duration)
		}
		var out bytes.Buffer
		err := pprof.Lookup(p.Name).WriteTo(&out, p.Debug)
		return out.Bytes(), err
	})
}

// profileCPU ends early, with the samples so far, if the server stops.
func (s *Service) profileCPU(ctx context.Context, duration time.Duration) ([]byte, error) {
	var out bytes.Buffer
	if pprof.StartCPUProfile(&out) != nil {
		return nil, diag.New(diag.Conflict, diag.Span{}, "another profile of the CPU is being taken").WithHint("try again when it has ended")
	}
	select {
	case <-time.After(duration):
	case <-s.watching.Done():
	case <-ctx.Done():
	}
	pprof.StopCPUProfile()
	if ctx.Err() != nil {
		return nil, diag.New(diag.Canceled, diag.Span{}, "the profile was cancelled")
	}
	return out.Bytes(), nil
}

var logLevels = map[string]slog.Level{"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError}

// SetLogLevel changes how much this process logs, and returns the level before.
func (s *Session) SetLogLevel(ctx context.Context, name string) (before string, err error) {
	level, known := logLevels[name]
	rule := policy.Server("log level")
	if known {
		rule.Action += " " + name
	}
	return guardedLocally(ctx, s, rule, "", func(context.Context) (string, error) {
		if !known {
			return "", diag.New(diag.Invalid, diag.Span{}, "there is no log level %.80q", name).WithHint("write debug, info, warn or error")
		}
		if s.cfg.LogLevel == nil {
			return "", diag.New(diag.NotYet, diag.Span{}, "the log level of this server cannot be changed").WithHint("that of muster serve can")
		}
		before := s.cfg.LogLevel.Level()
		beforeName := strings.ToLower(before.String())
		// The line has a level that passes the setting before the change.
		s.cfg.Logger.Log(ctx, max(slog.LevelInfo, before), "an operator sets the log level", s.logAttrs("from", beforeName, "to", name)...)
		s.cfg.LogLevel.Set(level)
		return beforeName, nil
	})
}

// logAttrs adds who the caller is to the fields of a line of the log.
func (s *Session) logAttrs(attrs ...any) []any {
	if !s.anonymous() {
		attrs = append(attrs, "who", s.name())
	}
	return append(attrs, "client", s.caller.Client)
}
