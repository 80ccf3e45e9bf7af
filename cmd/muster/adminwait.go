package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/node"
)

const (
	settlePoll     = 200 * time.Millisecond
	settleProgress = 30 * time.Second
	// portWait is how long --wait gives a server that was started just now to open its port.
	portWait = 10 * time.Second
)

var errTimeout = errors.New("--timeout has passed")

// limited returns a context that ends with --timeout.
func (f *operationFlags) limited(ctx context.Context) (context.Context, context.CancelFunc, error) {
	switch {
	case f.Timeout < 0:
		return nil, nil, usagef("--timeout cannot be negative")
	case f.Timeout == 0:
		return ctx, func() {}, nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, f.Timeout, errTimeout)
	return ctx, cancel, nil
}

func isStarting(err error, waited time.Duration) bool {
	if said, ok := errors.AsType[*client.ServerError](err); ok {
		return said.Reason == "RECOVERING"
	}
	return waited < portWait && errors.As(err, new(*client.ConnectError))
}

type statusSource func(context.Context) (node.Status, error)

// awaitStatus asks for the status until missing has nothing to say of it, or only once without --wait. It says now and then what it
// waits for. When the time is up it returns the last status with an exitError.
func (f *operationFlags) awaitStatus(ctx context.Context, io streams, status statusSource, missing func(node.Status) string) (last node.Status, _ error) {
	var why string
	var unanswered error
	for answered, said := time.Now(), time.Now(); ctx.Err() == nil; {
		switch st, err := status(ctx); {
		case err == nil:
			if last, why, answered = st, missing(st), time.Now(); why == "" || !f.Wait {
				return last, nil
			}
		case ctx.Err() != nil:
		case !f.Wait || !isStarting(err, time.Since(answered)):
			return last, err
		default:
			unanswered = err
		}
		if time.Since(said) > settleProgress && why != "" {
			said = time.Now()
			fmt.Fprintln(io.err, "waiting:", strings.Join(append([]string{why}, last.Alarms...), "; "))
		}
		select {
		case <-time.After(settlePoll):
		case <-ctx.Done():
		}
	}
	switch {
	case !errors.Is(context.Cause(ctx), errTimeout):
		return last, fmt.Errorf("stopped waiting; the cluster goes on by itself: %s", summaryOf(last))
	case why != "":
		return last, &exitError{unwellCode(last), fmt.Sprintf("gave up after %s: %s", f.Timeout, why)}
	case unanswered != nil:
		return last, &exitError{exitConnect, fmt.Sprintf("gave up after %s: %v", f.Timeout, unanswered)}
	}
	return last, &exitError{exitConnect, fmt.Sprintf("the server has not answered in %s", f.Timeout)}
}

// stillMoving says what is left to move, or nothing. A node that is down holds no operation up that does not need it.
func stillMoving(st node.Status) string {
	if st.Placed || st.Settled || st.Removed {
		return ""
	}
	return summaryOf(st)
}
