package recorded

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// request is a POST that every release understands which has the feature.
type request struct {
	Path   string
	Header http.Header `json:",omitempty"`
	Body   string
	// Columns are the only ones of the answer that count. They are for SHOW, which later releases widen.
	Columns []string `json:",omitempty"`
}

func (r request) String() string { return fmt.Sprintf("%s: %.300s", r.Path, r.Body) }

type answer struct {
	Status int
	// Rows are lines of CSV with a header, or the transitions of a WATCH. A write or a failure has none.
	Rows []string `json:",omitempty"`

	body string // for messages; its wording may change
}

var client = &http.Client{Timeout: 2 * time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}

func (r request) post(t *testing.T, url string) *http.Response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+r.Path, strings.NewReader(r.Body))
	must(t, err)
	if r.Header != nil {
		req.Header = r.Header
	}
	res, err := client.Do(req)
	must(t, err)
	return res
}

// write sends a request whose answer counts only by its status.
func (r request) write(t *testing.T, url string) answer {
	t.Helper()
	res := r.post(t, url)
	defer res.Body.Close()
	return readWhole(t, res)
}

// read sends a request for rows.
func (r request) read(t *testing.T, url string) answer {
	t.Helper()
	res := r.post(t, url)
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return readWhole(t, res)
	}
	if strings.HasPrefix(r.Body, "WATCH") {
		transitions, _ := readWatch(t, res.Body)
		return answer{Status: res.StatusCode, Rows: transitions}
	}
	a := readWhole(t, res)
	if r.Columns != nil {
		a.body = project(t, a.body, r.Columns)
	}
	a.Rows = strings.Split(strings.TrimSuffix(a.body, "\n"), "\n")
	return a
}

func readWhole(t *testing.T, res *http.Response) answer {
	t.Helper()
	body, err := io.ReadAll(res.Body)
	must(t, err)
	return answer{Status: res.StatusCode, body: string(body)}
}

// project keeps some columns of a table in CSV.
func project(t *testing.T, table string, columns []string) string {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(table)).ReadAll()
	must(t, err)
	kept := make([][]string, len(rows))
	for _, name := range columns {
		at := slices.Index(rows[0], name)
		if at < 0 {
			t.Errorf("there is no column %s among %v", name, rows[0])
			continue
		}
		for i, row := range rows {
			kept[i] = append(kept[i], row[at])
		}
	}
	var out bytes.Buffer
	must(t, csv.NewWriter(&out).WriteAll(kept))
	return out.String()
}

// readWatch reads the stream of a WATCH until it has caught up. It sorts the transitions, since shards send theirs in any order.
func readWatch(t *testing.T, stream io.Reader) (transitions []string, position string) {
	t.Helper()
	for lines := json.NewDecoder(stream); ; {
		var line struct {
			Segment, Contact, Transition string
			Progress                     struct{ At, Position string } `json:"@progress"`
			Error                        json.RawMessage               `json:"@error"`
			Position                     string
		}
		must(t, lines.Decode(&line))
		switch {
		case line.Error != nil:
			return append(transitions, string(line.Error)), ""
		case line.Progress.At != "":
			slices.Sort(transitions)
			return transitions, line.Progress.Position + line.Position
		case line.Segment != "":
			transitions = append(transitions, line.Segment+" "+line.Contact+" "+line.Transition)
		}
	}
}

// readiness says why a server does not serve, or nil.
func readiness(t *testing.T, url string) error {
	res, err := client.Get(url + "/readyz")
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if a := readWhole(t, res); a.Status != http.StatusOK {
		return errors.New(a.body)
	}
	return nil
}

// eventually waits until try succeeds.
func eventually(t *testing.T, what string, try func() error) {
	t.Helper()
	for start := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Since(start) > 2*time.Minute {
			t.Fatalf("waiting for %s: %v", what, err)
		}
	}
}
