package main

import (
	"context"
	"fmt"

	"github.com/musterdb/muster/bench"
)

// measureBatches finds what small batches of events from many clients cost, in turns with another program if -beside names one.
func (s *session) measureBatches(ctx context.Context) error {
	base := generated(s.contacts)
	files, err := s.files(ctx, base)
	if err != nil {
		return err
	}
	programs := []string{s.program}
	if s.beside != "" {
		programs = []string{s.beside, s.program}
	}
	var sides []side
	for _, program := range programs {
		m, err := s.startLoaded(ctx, files, setup{program: program, alone: true})
		if err != nil {
			return err
		}
		defer m.close()
		t := traffic{muster: m, generated: base}
		if err := t.createWrittenEvent(ctx); err != nil {
			return err
		}
		if err := m.settle(ctx); err != nil {
			return err
		}
		sides = append(sides, side{program, func() ([]float64, error) { return s.writeBatches(ctx, t) }})
	}
	title := fmt.Sprintf("batches of %d events from %d clients", s.batchEvents, s.batchClients)
	return s.compare(title, s.rounds, []string{"events per CPU second", "events per second", "median ms", "p99 ms"}, sides...)
}

func (s *session) writeBatches(ctx context.Context, t traffic) ([]float64, error) {
	var rush *bench.Rush
	took, err := t.costOf(func() (err error) {
		rush, err = bench.Loop{Clients: s.batchClients, For: s.turn}.Run(ctx, t.writing(s.batchEvents))
		return err
	})
	if err != nil {
		return nil, err
	}
	events := float64(s.batchEvents * len(rush.Runs))
	return []float64{
		events / took.processor.Seconds(), events / took.elapsed.Seconds(), bench.Milliseconds(rush.Runs.Median()), bench.Milliseconds(rush.Runs.P99()),
	}, t.checkWritten(ctx)
}
