package main

import (
	"context"
	"syscall"
	"time"

	"github.com/musterdb/muster/bench/performance/live"
	"github.com/musterdb/muster/bench/results"
)

// measureLive compares the same work with and without live segments. It fails unless the transitions add up to the members.
func (s *session) measureLive(ctx context.Context) error {
	return s.onLoadedData(ctx, s.liveFor, func(cfg live.Config, size string) error {
		summary := s.table("live", "10,000 events and 500 updates a second, on "+size)
		return live.Measure(ctx, cfg, summary, s.table("live-jobs", size))
	})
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
