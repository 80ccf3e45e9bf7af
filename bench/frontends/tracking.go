package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// batchesAtOnce is how many requests are under way.
const batchesAtOnce = 4

// The same event as a row of NDJSON and as a message. Both have an id, and go to a type that drops repeated ones.
const (
	rowForm     = `{"contact":"contact-%d","time":%q,"event_id":"%d","amount":%d,"category":"K%d"}`
	messageForm = `{"type":"track","event":"Purchase","userId":"contact-%d","timestamp":%q,"messageId":"%d","properties":{"amount":%d,"category":"K%d"},` +
		`"context":{"library":{"name":"analytics-node","version":"3.1.0"}}%s}`
)

// tracking compares batches of tracking SDKs with batches of NDJSON of as many events. Messages that also have the id of a device
// cost a look at its alias.
func (r *run) tracking() error {
	events, s := r.events/10, r.plain
	begin := time.Now().Add(-time.Hour)
	for _, size := range []int{100, 1000} {
		bodies := func(before, between, after, form string, more func(contact int) []any) (all [][]byte) {
			for first := 0; first < events; first += size {
				lines := make([]string, min(size, events-first))
				for k := range lines {
					i, contact := first+k, scatter(first+k)%(events/50+1)
					at := begin.Add(time.Duration(i) * time.Millisecond).UTC().Format("2006-01-02T15:04:05.000Z")
					lines[k] = fmt.Sprintf(form, append([]any{contact, at, i, scatter(i) % 83, scatter(i) % 31}, more(contact)...)...)
				}
				all = append(all, []byte(before+strings.Join(lines, between)+after))
			}
			return all
		}
		rows := bodies("", "\n", "\n", rowForm, func(int) []any { return nil })
		ofUsers := bodies(`{"batch":[`, ",", "]}", messageForm, func(int) []any { return []any{""} })
		ofDevices := bodies(`{"batch":[`, ",", "]}", messageForm, func(contact int) []any { return []any{fmt.Sprintf(`,"anonymousId":"device-%d"`, contact)} })
		err := r.compare(fmt.Sprintf("durable events/s in batches of %d", size),
			side{"NDJSON", func() (float64, error) { return s.postAll("/v1/bases/tracked/events/purchase", rows, events) }},
			side{"tracking", func() (float64, error) { return s.postAll("/v1/batch", ofUsers, events) }},
			side{"tracking with both ids", func() (float64, error) { return s.postAll("/v1/batch", ofDevices, events) }})
		if err != nil {
			return err
		}
	}
	return nil
}

// postAll fills a new base, checks that all events are in it, and returns their rate.
func (s *server) postAll(path string, bodies [][]byte, events int) (float64, error) {
	c := s.httpClient("")
	c.transport.MaxIdleConnsPerHost = batchesAtOnce
	defer c.close()
	ask := func(statement string) (string, error) {
		return c.send("/v1/query?format=csv&base=tracked", "text/plain", []byte(statement))
	}
	var answer string
	var err error
	for _, statement := range []string{"CREATE BASE IF NOT EXISTS tracked", "DROP BASE tracked", "CREATE BASE tracked",
		"CREATE EVENT purchase (amount INT, category TEXT) ID event_id", "CREATE SOURCE web TRACKING"} {
		if answer, err = ask(statement); err != nil {
			return 0, err
		}
	}
	media := "application/x-ndjson"
	if path == "/v1/batch" {
		c.token, media = regexp.MustCompile(`msk_\w+`).FindString(answer), "application/json"
	}
	var wg sync.WaitGroup
	errs, begin := make([]error, batchesAtOnce), time.Now()
	for k := range errs {
		wg.Go(func() {
			for i := k; i < len(bodies) && errs[k] == nil; i += batchesAtOnce {
				_, errs[k] = c.send(path, media, bodies[i])
			}
		})
	}
	wg.Wait()
	took := time.Since(begin)
	c.token = ""
	if answer, err = ask("SELECT count(*) FROM purchase"); !slices.Contains(strings.Fields(answer), strconv.Itoa(events)) {
		err = errors.Join(err, fmt.Errorf("the base has %q of %d events", answer, events))
	}
	return float64(events) / took.Seconds(), errors.Join(append(errs, err)...)
}

func (c *httpClient) send(path, media string, body []byte) (string, error) {
	req, err := http.NewRequest(http.MethodPost, c.url+path, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	if req.Header.Set("Content-Type", media); c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	res, err := c.transport.RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", path, answer)
	}
	return string(answer), err
}
