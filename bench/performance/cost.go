package main

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// cost is how long some work took. The processor time is that of all nodes and of Muster's commands, but not of this program.
type cost struct{ elapsed, processor time.Duration }

func (m *muster) costOf(work func() error) (cost, error) {
	before, err := m.processorTime()
	if err != nil {
		return cost{}, err
	}
	began := time.Now()
	if err := work(); err != nil {
		return cost{}, err
	}
	elapsed := time.Since(began)
	// Linux adds the last slice of another process's thread only when that thread stops running.
	time.Sleep(time.Millisecond)
	after, err := m.processorTime()
	return cost{elapsed, after - before}, err
}

// costUntilQuiet is costOf with the background work that follows.
func (m *muster) costUntilQuiet(ctx context.Context, work func() error) (cost, error) {
	const samples, sample = 5, 200 * time.Millisecond
	return m.costOf(func() error {
		if err := work(); err != nil {
			return err
		}
		quiet, err := awaitQuiet(ctx, samples, func() (float64, error) { return m.idleShare(sample) })
		if err == nil && !quiet {
			return m.settle(ctx)
		}
		return err
	})
}

func (m *muster) processorTime() (time.Duration, error) {
	total := m.commandTime
	for _, n := range m.nodes {
		took, err := n.processorTime()
		if err != nil {
			return 0, err
		}
		total += took
	}
	return total, nil
}

// processorTime reads the clock of clock_getcpuclockid(3). The ticks in /proc are longer than most queries.
func (n *node) processorTime() (time.Duration, error) {
	const schedulerClock = 2
	var now unix.Timespec
	if err := unix.ClockGettime(int32(^n.PID()<<3|schedulerClock), &now); err != nil {
		return 0, fmt.Errorf("reading a server's processor time, which needs Linux and a running server: %w\n%s", err, n.Log())
	}
	return time.Duration(now.Nano()), nil
}

// idleShare returns the share of a core that each node uses while it gets no request.
func (m *muster) idleShare(during time.Duration) (float64, error) {
	took, err := m.costOf(func() error {
		time.Sleep(during)
		return nil
	})
	return took.processor.Seconds() / during.Seconds() / float64(len(m.nodes)), err
}

// settle waits for the end of the work that follows a load, a start or a join. A cluster takes its snapshots and hashes in bursts,
// so it must be quiet for longer than the pauses between them.
func (m *muster) settle(ctx context.Context) error {
	const sample = 2 * time.Second
	quietFor := 6 * time.Second
	if len(m.nodes) > 1 {
		quietFor = 30 * time.Second
	}
	progress("waiting until " + m.name() + " is quiet")
	quiet, err := awaitQuiet(ctx, int(quietFor/sample), func() (float64, error) { return m.idleShare(sample) })
	if err == nil && !quiet {
		progress("the servers are still busy, which counts against them")
	}
	return err
}

func settleAll(ctx context.Context, servers ...*muster) error {
	for _, m := range servers {
		if err := m.settle(ctx); err != nil {
			return err
		}
	}
	return nil
}

// awaitQuiet samples a node's share of a core until so many samples in a row are low. It gives up after ten times as many.
func awaitQuiet(ctx context.Context, samples int, coreShare func() (float64, error)) (quiet bool, err error) {
	const low = 0.1
	inARow := 0
	for range 10 * samples {
		share, err := coreShare()
		if err != nil {
			return false, err
		}
		inARow++
		if share >= low {
			inARow = 0
		}
		if inARow == samples || ctx.Err() != nil {
			break
		}
	}
	return inARow == samples, ctx.Err()
}
