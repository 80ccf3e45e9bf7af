package live

import (
	"context"
	"fmt"
	"time"
)

const (
	// writePause is the time between two single writes beside CREATE.
	writePause = 2 * time.Millisecond
	// aftermath is how long writes count as beside a CREATE that has answered: the first in each shard fills tables again.
	aftermath = 30 * time.Millisecond
)

// create makes the segments, and that of the probes, while somebody writes. Without segments nothing happens beside the writer.
func (r *run) create(ctx context.Context) (err error) {
	r.besideCreates, err = r.beside(ctx, writePause, func() error {
		if r.Segments == 0 {
			time.Sleep(r.For / 2)
			return nil
		}
		return r.createAndWarm(ctx)
	})
	// The log of these statements makes images due, which would be written during the next measurement.
	r.server.node.WriteImages(ctx)
	return err
}

func (r *run) createAndWarm(ctx context.Context) error {
	var segments []string
	for i, cond := range conditions(r.Segments) {
		segments = append(segments, fmt.Sprintf("s%d AS %s", i, cond))
	}
	for _, segment := range append(segments, "probe AS "+probeCondition) {
		began := time.Now()
		if err := r.server.Run(ctx, "CREATE LIVE SEGMENT "+segment); err != nil {
			return err
		}
		r.creates = append(r.creates, time.Since(began))
	}
	r.server.node.WarmLive(ctx)
	time.Sleep(aftermath)
	return nil
}
