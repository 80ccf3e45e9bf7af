package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/musterdb/muster/bench/performance/live"
	"github.com/musterdb/muster/bench/results"
)

// measureLive compares the same work with and without live segments. It fails unless the transitions add up to the members.
func (s *session) measureLive(ctx context.Context) error {
	if s.parts != "live" || s.passes > 1 {
		return s.measureLiveApart(ctx)
	}
	return s.onLoadedData(ctx, s.liveFor, func(cfg live.Config, size string) error {
		summary := s.table("live", "10,000 events and 500 updates a second, on "+size)
		return live.Measure(ctx, cfg, summary, s.table("live-jobs", size))
	})
}

// measureLiveApart has a new process of the harness make one pass. The resident memory is that of the process, and would otherwise include
// what earlier passes and parts have left.
func (s *session) measureLiveApart(ctx context.Context) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	record := filepath.Join(s.dir, fmt.Sprintf("live-%d.json", os.Getpid()))
	defer func() { _ = os.Remove(record) }() // a pass that fails writes none
	cmd := exec.CommandContext(ctx, self, slices.Concat(os.Args[1:], []string{"-parts", "live", "-passes", "1", "-record", record})...)
	cmd.Stderr = os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it removes its servers
	if err := cmd.Run(); err != nil {
		return err
	}
	run, err := results.Load(record)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(run.Tables)) {
		*s.table(name, "") = *run.Tables[name]
	}
	return nil
}

// measureContact times the segments of single contacts.
func (s *session) measureContact(ctx context.Context) error {
	return s.onLoadedData(ctx, s.liveFor/6, func(cfg live.Config, size string) error {
		return live.SegmentsOf(ctx, cfg, s.table("contact", "SHOW SEGMENTS OF, on "+size))
	})
}

// onLoadedData has a server load the base and stop, and then measures on its data folder.
func (s *session) onLoadedData(ctx context.Context, writeFor time.Duration, measure func(cfg live.Config, size string) error) error {
	base := generated(s.contacts)
	files, err := s.files(ctx, base)
	if err != nil {
		return err
	}
	m, err := s.startLoaded(ctx, files, setup{alone: true})
	if err != nil {
		return err
	}
	defer m.close()
	if err := m.stop(syscall.SIGTERM); err != nil {
		return err
	}
	cfg := live.Config{Base: base, Data: m.nodes[0].data, Segments: s.liveSegments, For: writeFor, Profile: s.profile}
	return measure(cfg, results.Number(float64(s.contacts))+" contacts")
}
