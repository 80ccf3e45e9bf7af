package muster

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/client/go/internal/transport"
)

const (
	batchBytes         = 4 << 20
	maxRowBytes        = 16 << 20 // the server's limit
	maxHeldRejections  = 10_000
	maxRememberedNotes = 10_000
)

var (
	tableName         = regexp.MustCompile(`^(?:contacts|(events|objects|lookups)/(.+))$`)
	statusesOfBadRows = []int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}
)

// WriterOptions says how rows are sent. The zero value will do.
type WriterOptions struct {
	BatchRows int           // the most rows of a batch; zero is 1,000
	Linger    time.Duration // how long a row waits for its batch to fill; zero is a second
	// OnRejected takes each rejected row in place of a WriteError. It runs on the writer's goroutine, and must not call the writer.
	OnRejected func(Rejection)
	// OnNote takes each note about columns once, in place of the default logger of slog. It runs as OnRejected does.
	OnNote func(Note)
	// Params are those of the batch's URL, such as by=email. Rows follow merges and erasures, unless reuse_ids is true.
	Params url.Values
}

// Writer stores rows in their order, each once. It is safe for concurrent use.
//
// It holds two batches: one that fills, and one under way, which keeps its rows and its key until the server has answered it.
// If that one fails, sending stops, and the next call returns a *[WriteError]. The call after that sends the batch again.
type Writer struct {
	client  *Client
	path    string
	options WriterOptions
	noted   map[Note]bool // of the goroutine that sends

	mu                sync.Mutex
	changed           chan struct{} // is closed and replaced when something below has changed
	filling, underWay batch
	added, answered   int64 // rows
	totals            Totals
	stopSending       context.CancelFunc // nil unless sendAll runs
	closed            bool
	failure           error       // that no call has returned yet
	rejected          []Rejection // likewise
}

type batch struct {
	key   string
	rows  []string
	bytes int
	due   time.Time // when it leaves even if it is not full
}

// Writer returns a writer for "contacts", "events/TYPE", "objects/TYPE" or "lookups/NAME", which must be closed.
func (c *Client) Writer(table string, options WriterOptions) (*Writer, error) {
	base, err := c.basePath()
	parts := tableName.FindStringSubmatch(table)
	switch {
	case err != nil:
		return nil, err
	case parts == nil:
		return nil, fmt.Errorf("%q is no table; write contacts, events/TYPE, objects/TYPE or lookups/NAME", table)
	case options.BatchRows < 0:
		return nil, fmt.Errorf("BatchRows is %d; it must be at least 1", options.BatchRows)
	case parts[1] != "":
		table = parts[1] + "/" + url.PathEscape(parts[2])
	}
	options.BatchRows, options.Linger = cmp.Or(options.BatchRows, 1000), cmp.Or(options.Linger, time.Second)
	params := url.Values{"reject_undeclared": {strconv.FormatBool(options.OnRejected != nil)}}
	maps.Copy(params, options.Params)
	options.Params = params
	return &Writer{client: c, path: base + "/" + table + "?" + options.Params.Encode(), options: options, noted: map[Note]bool{}, changed: make(chan struct{})}, nil
}

// Add takes a row, which is a map or a struct as for [json.Marshal], and blocks while both batches are full.
// If it returns an error, it has not taken the row.
func (w *Writer) Add(ctx context.Context, row any) error {
	line, err := json.Marshal(row)
	switch {
	case err != nil:
		return fmt.Errorf("the row cannot be sent: %w", err)
	case line[0] != '{':
		return fmt.Errorf("a row is a map or a struct of columns, not a %T", row)
	case len(line) >= maxRowBytes:
		return fmt.Errorf("the row has %d bytes, and the server takes 16 MiB", len(line))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch err := w.sendWhile(ctx, func() bool { return w.isFull() && !w.closed }); {
	case err != nil:
		return err
	case w.closed:
		return errors.New("the writer is closed")
	case w.failure != nil || len(w.rejected) >= maxHeldRejections:
		return w.takeError()
	}
	if len(w.filling.rows) == 0 {
		w.filling = batch{key: rand.Text(), due: time.Now().Add(w.options.Linger)}
	}
	w.filling.rows = append(w.filling.rows, string(line))
	w.filling.bytes += len(line) + 1
	w.added++
	if w.startSending(); w.isFull() {
		w.notify()
	}
	return nil
}

// Flush returns when all rows that were added are durable, or a *[WriteError] if some were rejected or are unconfirmed.
// When the context ends it returns that error, and the rows go on being sent.
func (w *Writer) Flush(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.drain(ctx); err != nil {
		return err
	}
	return w.takeError()
}

// Close takes no more rows, and flushes. When the context ends it stops sending, and the *[WriteError] has the unconfirmed rows.
// If it returns an error, it may be called again.
func (w *Writer) Close(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed, w.failure = true, nil // a failure from before gets another try
	if err := w.drain(ctx); err != nil {
		for w.stopSending != nil {
			w.stopSending()
			_ = w.wait(context.Background()) // it has no end
		}
		if w.failure = nil; w.answered < w.added {
			w.failure = err
		}
	}
	return w.takeError()
}

// Totals returns what became of the rows of all batches that were answered. After Flush or Close these are all.
func (w *Writer) Totals() Totals {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.totals
}

// The methods from here to sendAll are called with w.mu held.

func (w *Writer) drain(ctx context.Context) error {
	goal := w.added
	w.filling.due = time.Time{}
	w.notify()
	return w.sendWhile(ctx, func() bool { return w.answered < goal })
}

func (w *Writer) sendWhile(ctx context.Context, condition func() bool) error {
	for condition() && w.failure == nil {
		w.startSending()
		if err := w.wait(ctx); err != nil {
			return err
		}
	}
	return nil
}

// wait lets go of w.mu until something has changed or the context ends.
func (w *Writer) wait(ctx context.Context) error {
	changed := w.changed
	w.mu.Unlock()
	defer w.mu.Lock()
	select {
	case <-changed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (w *Writer) notify() {
	close(w.changed)
	w.changed = make(chan struct{})
}

func (w *Writer) isFull() bool {
	return len(w.filling.rows) >= w.options.BatchRows || w.filling.bytes >= batchBytes
}

func (w *Writer) takeError() error {
	failure, rejected := w.failure, w.rejected
	w.failure, w.rejected = nil, nil
	if failure == nil && len(rejected) == 0 {
		return nil
	}
	if failure == nil {
		message := fmt.Sprintf("rejected rows: %d; the first because %s", len(rejected), rejected[0].Reason)
		failure = &Error{Code: codeRejected, Message: message, Hint: "the error lists them"}
	}
	return &WriteError{Err: failure, Rejected: rejected, Unconfirmed: slices.Concat(w.underWay.rows, w.filling.rows)}
}

func (w *Writer) startSending() {
	if w.stopSending == nil {
		var ctx context.Context
		ctx, w.stopSending = context.WithCancel(context.Background())
		go w.sendAll(ctx)
	}
}

// nextBatch waits until the batch that fills is full or due, and puts it under way.
func (w *Writer) nextBatch(ctx context.Context) {
	for !w.isFull() && time.Now().Before(w.filling.due) && ctx.Err() == nil {
		lingering, cancel := context.WithDeadline(ctx, w.filling.due)
		_ = w.wait(lingering) // the loop asks why it has ended
		cancel()
	}
	w.underWay, w.filling = w.filling, batch{}
	w.notify()
}

func (w *Writer) sendAll(ctx context.Context) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.answered < w.added && w.failure == nil {
		if len(w.underWay.rows) == 0 {
			w.nextBatch(ctx)
		}
		b := w.underWay
		w.mu.Unlock()
		said, rejected, err := w.send(ctx, b)
		w.reportNotes(said)
		unreported := w.report(rejected)
		w.mu.Lock()
		if w.failure = err; err == nil {
			w.underWay, w.rejected = batch{}, append(w.rejected, unreported...)
			w.answered += int64(len(b.rows))
			w.totals.add(said, len(b.rows), len(rejected))
			w.notify()
		}
	}
	w.stopSending()
	w.stopSending = nil
	w.notify()
}

func (w *Writer) send(ctx context.Context, b batch) (_ batchReport, rejected []Rejection, _ error) {
	whole, err := w.client.call(ctx, &transport.Request{
		Method: http.MethodPost, Path: w.path, Body: []byte(strings.Join(b.rows, "\n") + "\n"), ContentType: ndjson,
		Key: b.key, Silence: w.client.options.Silence, Repeatable: true,
	}, writing)
	if err == nil {
		rejected, err = rejectionsOf(whole, b.rows)
		return whole.batchReport, rejected, err
	}
	said, ok := errors.AsType[*Error](err)
	if !ok || !slices.Contains(statusesOfBadRows, said.Status) || said.Code == codeBadAnswer || said.Code == codeIncomplete {
		return batchReport{}, nil, err
	}
	for _, row := range b.rows { // sent again, they would hold up all others for ever
		rejected = append(rejected, Rejection{Row: row, Reason: said.Message})
	}
	return batchReport{}, rejected, nil
}

func (w *Writer) reportNotes(said batchReport) {
	for _, note := range said.notes() {
		if w.noted[note] {
			continue
		}
		if len(w.noted) >= maxRememberedNotes {
			clear(w.noted)
		}
		w.noted[note] = true
		if w.options.OnNote == nil {
			slog.Warn("muster: " + note.Message)
			continue
		}
		w.options.OnNote(note)
	}
}

// report returns the rejections that OnRejected has not taken.
func (w *Writer) report(rejected []Rejection) []Rejection {
	if w.options.OnRejected == nil {
		if len(rejected) > 0 { // a program may never call Flush
			slog.Warn(fmt.Sprintf("muster: rejected rows: %d; the first because %s", len(rejected), rejected[0].Reason))
		}
		return rejected
	}
	for _, rejection := range rejected {
		w.options.OnRejected(rejection)
	}
	return nil
}

func rejectionsOf(whole *answer, rows []string) (rejected []Rejection, _ error) {
	if whole.Rejected == nil {
		return nil, &Error{Code: codeBadAnswer, Message: "the answer is not that of a batch", Status: http.StatusOK}
	}
	for _, named := range whole.Errors {
		rejection := Rejection{Column: named.Column, Reason: named.Reason}
		if 1 <= named.Line && named.Line <= len(rows) {
			rejection.Row = rows[named.Line-1]
		}
		rejected = append(rejected, rejection)
	}
	for len(rejected) < *whole.Rejected {
		rejected = append(rejected, Rejection{Reason: "the server names only the first 1,000 rejected rows of a batch"})
	}
	return rejected, nil
}
