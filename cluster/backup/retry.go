package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/musterdb/muster/cluster/internal/wait"
)

// The library repeats a request only until the headers of its answer have come, and sets no limit for a body.

const (
	attempts = 4
	// progressBytes is how much must move within the patience. A peer that sends a byte now and then is as good as silent.
	progressBytes = 256 << 10
)

// pace is how long requests to a bucket wait.
type pace struct {
	patience time.Duration // for an answer, and for each progressBytes of a body
	pause    time.Duration // before the second attempt; it doubles
}

var usualPace = pace{patience: 15 * time.Second, pause: 250 * time.Millisecond}

// try repeats a request that broke or stalled. The request calls allow to get the time for so many more bytes.
func (p pace) try(ctx context.Context, what string, request func(ctx context.Context, allow func(bytes int)) error) error {
	for attempt := 1; ; attempt++ {
		err := p.once(ctx, request)
		switch {
		case err == nil || ctx.Err() != nil || isFinal(err):
			return err
		case attempt == attempts:
			return fmt.Errorf("%s failed %d times: %w", what, attempts, err)
		}
		if wait.For(ctx, p.pause<<(attempt-1)) != nil {
			return err
		}
	}
}

func (p pace) once(ctx context.Context, request func(context.Context, func(int)) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := fmt.Errorf("the bucket was silent or too slow for %s", p.patience)
	deadline := time.AfterFunc(p.patience, func() { cancel(stalled) })
	defer deadline.Stop()
	err := request(ctx, func(bytes int) { deadline.Reset(p.patience * time.Duration(1+bytes/progressBytes)) })
	if err != nil && errors.Is(context.Cause(ctx), stalled) {
		return stalled
	}
	return err
}

// isFinal says whether the same request would fail in the same way.
func isFinal(err error) bool {
	status := minio.ToErrorResponse(err).StatusCode
	refused := status >= http.StatusMultipleChoices && status < http.StatusInternalServerError && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests
	return refused || errors.Is(err, fs.ErrNotExist)
}
