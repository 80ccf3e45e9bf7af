package world

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// patience is how long Muster may stay unavailable. Every fault ends within seconds.
	patience       = 3 * time.Minute
	requestTimeout = time.Minute
	retryPause     = 300 * time.Millisecond
)

// request is a POST to Muster.
type request struct {
	path, body string
	header     map[string]string
	// shown is its line in the transcript. Questions have none.
	shown string
}

func statementIn(base, text string) request {
	r := request{path: "/v1/query?format=csv&base=" + base, body: text, shown: text}
	if base != shopBase {
		r.shown = "in " + base + ": " + text
	}
	return r
}

// failure is an answer other than 200.
type failure struct {
	status int
	body   string
}

func (f *failure) Error() string {
	return fmt.Sprintf("%d %.300s", f.status, strings.TrimSpace(f.body))
}

func (w *world) anyNode() int { return w.random.IntN(w.deployment.Nodes()) }

// attempt sends a request once, to any node.
func (w *world) attempt(r request) (answer string, err error) {
	url := w.deployment.URL(w.anyNode()) + r.path
	w.outside(func() { answer, err = w.call(http.MethodPost, url, r) })
	return answer, err
}

func (w *world) call(method, url string, r request) (string, error) {
	ctx, cancel := context.WithTimeout(w.ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(r.body))
	if err != nil {
		return "", err
	}
	for name, value := range r.header {
		req.Header.Set(name, value)
	}
	response, err := w.deployment.Client().Do(req)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", &failure{response.StatusCode, string(body)}
	}
	return string(body), err
}

// persist repeats an attempt until Muster acknowledges or rejects it, and notes it as a delivery of some facts.
func (w *world) persist(shown string, facts []*fact, attempt func() error) error {
	delivery := beginPeriod()
	for _, f := range facts {
		f.deliveries = append(f.deliveries, delivery)
	}
	amend := w.note(shown)
	var lastFailure error
	for {
		began := time.Now()
		err := attempt()
		// A repetition mostly succeeds, and would hide the fault.
		if answer, ok := errors.AsType[*failure](err); ok && answer.status == http.StatusInternalServerError {
			w.violate(requestFailed, nil, "%.200s: %s", shown, err)
		}
		switch {
		case err == nil:
			delivery.end()
			if lastFailure != nil {
				amend("acknowledged at %s, after %.150s", w.clock(delivery.ended), lastFailure)
			} else {
				amend("%s", w.clock(delivery.ended))
			}
			return nil
		case time.Since(delivery.began) > patience || !w.isWorthRepeating(err, delivery.began, began):
			amend("failed at %s: %s", w.clock(time.Now()), err)
			return err
		}
		lastFailure = err
		w.sleep(retryPause + time.Since(delivery.began)/10)
	}
}

// isWorthRepeating judges the error of a request's latest attempt.
func (w *world) isWorthRepeating(err error, firstAttempt, latestAttempt time.Time) bool {
	answer, wasAnswered := errors.AsType[*failure](err)
	if !wasAnswered || answer.status >= http.StatusTooManyRequests {
		return !isRefusedLoad(err)
	}
	// From a DROP BASE until its restore, neither the base nor its keys exist.
	if slices.ContainsFunc(w.rollbacks, func(r *rollback) bool { return r.overlaps(latestAttempt.Add(-time.Second), time.Now()) }) {
		return true
	}
	// The operator's backup and forgetting, which end this error, follow a restore.
	if strings.Contains(answer.body, `"STORE_LACKS_ERASURE"`) {
		return len(w.rollbacks) > 0
	}
	return answer.status == http.StatusConflict && time.Since(firstAttempt) < 2*time.Second
}

// try delivers a request that Muster has the right to reject.
func (w *world) try(r request, facts ...*fact) (answer string, err error) {
	err = w.persist(r.shown, facts, func() error {
		answer, err = w.attempt(r)
		return err
	})
	return answer, err
}

// must delivers a request that Muster has to take.
func (w *world) must(r request, facts ...*fact) (answer string) {
	answer, err := w.try(r, facts...)
	if err != nil {
		w.violate(requestFailed, nil, "%.200s: %s", r.body, err)
	}
	return answer
}

func (w *world) run(statement string, facts ...*fact) (answer string) {
	return w.must(statementIn(shopBase, statement), facts...)
}

// tryRun is for a statement whose object may have ended, or may have been lost in a restore.
func (w *world) tryRun(statement string, facts ...*fact) (acknowledged bool) {
	_, err := w.try(statementIn(shopBase, statement), facts...)
	return err == nil
}

// row has the cells of an answer by their columns. Null is the empty string.
type row map[string]string

// number returns the whole part of a cell, and 0 for null.
func (r row) number(column string) int {
	n, _ := strconv.ParseFloat(r[column], 64)
	return int(n)
}

func (w *world) ask(question string) []row {
	r := statementIn(shopBase, question)
	r.shown = ""
	return w.rowsOf(w.must(r))
}

// glance asks once, and returns no rows if that fails.
func (w *world) glance(r request) []row {
	answer, err := w.attempt(r)
	if err != nil {
		return nil
	}
	return w.rowsOf(answer)
}

func (w *world) rowsOf(answer string) (rows []row) {
	records, err := csv.NewReader(strings.NewReader(answer)).ReadAll()
	if err != nil {
		w.violate(requestFailed, nil, "%.200q is no CSV: %s", answer, err)
	}
	for i := 1; i < len(records); i++ {
		r := row{}
		for k, column := range records[0] {
			r[column] = records[i][k]
		}
		rows = append(rows, r)
	}
	return rows
}

// clock returns an instant as the seconds since the history began.
func (w *world) clock(t time.Time) string { return fmt.Sprintf("%.3f", t.Sub(w.began).Seconds()) }

// note adds a line to the transcript, unless it is empty. Its outcome can be added later.
func (w *world) note(line string) (amend func(format string, args ...any)) {
	if line == "" {
		return func(string, ...any) {}
	}
	index := len(w.Transcript)
	w.Transcript = append(w.Transcript, fmt.Sprintf("%8s  %s", w.clock(time.Now()), strings.ReplaceAll(line, w.dir+"/", "")))
	return func(format string, args ...any) {
		w.Transcript[index] += "  -- " + strings.ReplaceAll(fmt.Sprintf(format, args...), "\n", " ")
	}
}

func iso(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }
