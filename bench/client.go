package bench

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// ErrRefused is the answer of an overloaded server, which has stored nothing of the request.
var ErrRefused = errors.New("429 Too Many Requests")

// Client sends the requests of a benchmark over HTTP. Unlike the client libraries it never retries, so a measurement sees every
// refusal. It is safe for concurrent use, and keeps a connection for each request that is under way.
type Client struct {
	URL       string // of the server
	Base      string
	Token     string // empty without login
	Transport *http.Transport
}

// NewClient returns a client of the benchmark's base on a server.
func NewClient(server string) *Client {
	const connections = 2048 // as many as a server accepts from one address
	return &Client{URL: server, Base: Base, Transport: &http.Transport{MaxIdleConnsPerHost: connections, DisableCompression: true}}
}

// Close closes the connections.
func (c *Client) Close() { c.Transport.CloseIdleConnections() }

// Post sends a body, and has read take the answer unless that is an error. What read leaves is discarded, and read may be nil.
// It returns how many rows the server says that it has sent, or the empty string.
func (c *Client) Post(ctx context.Context, path, contentType string, body []byte, read func(io.Reader) error) (rows string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.URL+path, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", contentType)
	if c.Token != "" {
		request.Header.Set("Authorization", "Bearer "+c.Token)
	}
	response, err := c.Transport.RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		reason, _ := io.ReadAll(response.Body) // the status says enough without it
		status := errors.New(response.Status)
		if response.StatusCode == http.StatusTooManyRequests {
			status = ErrRefused
		}
		return "", fmt.Errorf("%s with %.300q: %w: %s", path, body, status, reason)
	}
	if read != nil {
		if err := read(response.Body); err != nil {
			return "", err
		}
	}
	_, err = io.Copy(io.Discard, response.Body)
	return cmp.Or(response.Header.Get(rowsHeader), response.Trailer.Get(rowsHeader)), err
}

// Into returns a function for Post and Query that copies the answer.
func Into(out io.Writer) func(io.Reader) error {
	return func(answer io.Reader) error {
		_, err := io.Copy(out, answer)
		return err
	}
}

// Query is Post for a statement.
func (c *Client) Query(ctx context.Context, statement, format string, read func(io.Reader) error) (rows string, err error) {
	return c.Post(ctx, queryPath(c.Base, format), "text/plain", []byte(statement), read)
}

// Run runs statements, and discards their answers.
func (c *Client) Run(ctx context.Context, statements ...string) error {
	for _, statement := range statements {
		if _, err := c.Query(ctx, statement, "csv", nil); err != nil {
			return err
		}
	}
	return nil
}

// CSV returns the answer to a statement.
func (c *Client) CSV(ctx context.Context, statement string) (string, error) {
	var answer strings.Builder
	_, err := c.Query(ctx, statement, "csv", Into(&answer))
	return answer.String(), err
}

// Count returns the answer to a statement that has a single number.
func (c *Client) Count(ctx context.Context, statement string) (int64, error) {
	answer, err := c.CSV(ctx, statement)
	if err != nil {
		return 0, err
	}
	_, number, _ := strings.Cut(answer, "\n")
	return strconv.ParseInt(strings.TrimSpace(number), 10, 64)
}

// ExpectRows fails unless a table has so many rows. A WHERE may follow its name.
func (c *Client) ExpectRows(ctx context.Context, table string, want int) error {
	rows, err := c.Count(ctx, "SELECT count(*) FROM "+table)
	if err == nil && rows != int64(want) {
		return fmt.Errorf("%s has %d rows instead of %d", table, rows, want)
	}
	return err
}

// Send writes rows of CSV, and returns when they are durable. The target is "contacts", or "events/" and a type.
func (c *Client) Send(ctx context.Context, target string, rows []byte) error {
	_, err := c.Post(ctx, "/v1/bases/"+c.Base+"/"+target, "text/csv", rows, nil)
	return err
}

// Ask asks the server and reads the answer to its end.
func (c *Client) Ask(ctx context.Context, q *Question, constants *Constants) (int64, error) {
	if q.Prepared {
		return 0, errors.New("prepared questions are asked in process only")
	}
	var head []byte
	rows, err := c.Query(ctx, q.Text(constants), cmp.Or(q.Format, "csv"), func(answer io.Reader) (err error) {
		const longestCount = 32 // bytes, with its header
		head, err = io.ReadAll(io.LimitReader(answer, longestCount))
		return err
	})
	if err != nil {
		return 0, err
	}
	if count, ok := bytes.CutPrefix(head, []byte("count\n")); ok {
		return strconv.ParseInt(string(bytes.TrimSpace(count)), 10, 64)
	}
	return parseRows(rows)
}

func queryPath(base, format string) string {
	return "/v1/query?" + url.Values{"base": {base}, "format": {format}}.Encode()
}

// rowsHeader is a header of a short answer, and a trailer of a long one.
const rowsHeader = "Muster-Rows"

func parseRows(header string) (int64, error) {
	if header == "" {
		return 0, errors.New("the answer does not say how many rows it has: it is not whole")
	}
	return strconv.ParseInt(header, 10, 64)
}
