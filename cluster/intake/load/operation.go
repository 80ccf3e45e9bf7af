package load

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/diag"
)

const (
	keepEvery = 15 * time.Second // a group gives an operation up after a minute without a word of it
	endWithin = 30 * time.Second // for the end of one that was interrupted
)

// operation is a COPY as live segments see it: one step for each contact, whose transitions are recorded when it ends.
type operation struct {
	client  *client.Client
	base    string
	running client.Running
	wrote   atomic.Bool // something was sent since it began

	stop    context.CancelFunc // nil unless it has begun
	keeping sync.WaitGroup
}

// begin names the load. From then on the server is told that it goes on, also while its file gives no rows.
func (o *operation) begin(ctx context.Context, key string) {
	o.close()
	o.running.Key = key
	ctx, o.stop = context.WithCancel(ctx)
	o.keeping.Go(func() {
		for tick := time.Tick(keepEvery); ctx.Err() == nil; {
			select {
			case <-tick:
				_ = o.client.KeepLoad(ctx, o.base, o.running) // the blocks tell of any trouble
			case <-ctx.Done():
			}
		}
	})
}

// close leaves the operation to the next run of the load, or to the server.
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
	triggers, err := o.client.EndLoad(ctx, o.base, o.running)
	if isUnknownRoute(err) {
		return nil, nil
	}
	return triggers, err
}

// endAfter ends the operation of a load that has failed for its own sake or was interrupted. After trouble with the server it stays
// open, because the statement is to be run again.
func (o *operation) endAfter(ctx context.Context, failure error, report *Report) {
	if !o.wrote.Load() || !isOwnFailure(failure) {
		return
	}
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), endWithin)
	defer stop()
	report.triggers, _ = o.end(ctx) // else the server ends it after a minute
}

func isOwnFailure(err error) bool {
	return errors.As(err, new(*diag.Error)) || errors.As(err, new(*fs.PathError)) || errors.Is(err, context.Canceled) || isRefusal(err)
}

// isUnknownRoute says whether the server is of a release that does not know a request.
func isUnknownRoute(err error) bool {
	said, ok := errors.AsType[*client.ServerError](err)
	return ok && said.Status == http.StatusNotFound
}

// checkSilence refuses triggers = false before anything is recorded of a load.
func checkSilence(ctx context.Context, c *client.Client, base string) error {
	refused, err := askSilence(ctx, c, base)
	if refused != nil {
		refused.Rendered = "" // it shows a statement that nobody wrote
		return refused
	}
	return err
}

// askSilence returns why the caller may not write triggers = false, if there is a reason. Its error is that of a server of an earlier
// release, which would pass over that option and dry_run in a request, and do the opposite of what was meant.
func askSilence(ctx context.Context, c *client.Client, base string) (*client.ServerError, error) {
	checked, err := c.Check(ctx, base, "COPY contacts FROM 'file' WITH (triggers = false)")
	switch {
	case err != nil:
		return nil, err
	case checked.Error != nil && checked.Error.Code == string(diag.Syntax):
		return nil, diag.New(diag.Invalid, diag.Span{}, "the server is of a release that knows neither triggers = false nor this dry run; nothing was changed").
			WithHint("upgrade the server, or leave the option out")
	}
	return checked.Error, nil
}
