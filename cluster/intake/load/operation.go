package load

import (
	"context"
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/diag"
)

const (
	heartbeatInterval = 15 * time.Second // a group expires an operation after a minute without a heartbeat
	endTimeout        = 30 * time.Second // the timeout for ending an interrupted operation
)

// operation makes a COPY one step per contact for live segments. Their transitions are recorded when it ends.
type operation struct {
	client  *client.Client
	base    string
	running client.Running
	wrote   atomic.Bool // something was sent since it began

	stop    context.CancelFunc // nil unless it has begun
	keeping sync.WaitGroup
}

// begin starts the load's heartbeat, which keeps the operation open even while the input stalls.
func (o *operation) begin(ctx context.Context, key string) {
	o.close()
	o.running.Key = key
	ctx, o.stop = context.WithCancel(ctx)
	o.keeping.Go(func() {
		for tick := time.Tick(heartbeatInterval); ctx.Err() == nil; {
			select {
			case <-tick:
				_ = o.client.KeepLoad(ctx, o.base, o.running) // sending blocks surfaces any failure
			case <-ctx.Done():
			}
		}
	})
}

// close stops the heartbeat. The operation stays open until a later run ends it or the server expires it.
func (o *operation) close() {
	if o.stop != nil {
		o.stop()
		o.keeping.Wait()
	}
}

// end has the transitions recorded, and returns which triggers get them.
func (o *operation) end(ctx context.Context) (*protocol.Triggers, error) {
	o.close()
	o.wrote.Store(false)
	return o.client.EndLoad(ctx, o.base, o.running)
}

// endAfter ends the operation after an input error, a refusal or cancellation. After a server or network failure it stays open for
// the retry.
func (o *operation) endAfter(ctx context.Context, failure error, report *Report) {
	if !o.wrote.Load() || !isOwnFailure(failure) {
		return
	}
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), endTimeout)
	defer stop()
	report.triggers, _ = o.end(ctx) // else the server ends it after a minute
}

func isOwnFailure(err error) bool {
	return errors.As(err, new(*diag.Error)) || errors.As(err, new(*fs.PathError)) || errors.Is(err, context.Canceled) || isRefusal(err)
}

// checkSilence refuses triggers = false to a caller who may not use it, before anything is recorded of a load.
func checkSilence(ctx context.Context, c *client.Client, base string) error {
	checked, err := c.Check(ctx, base, "COPY contacts FROM 'file' WITH (triggers = false)")
	if err != nil || checked.Error == nil {
		return err
	}
	checked.Error.Rendered = "" // it shows a statement that nobody wrote
	return checked.Error
}
