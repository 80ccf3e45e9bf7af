// Package webhook owns one outgoing request: its signature by the Standard Webhooks specification, and the guard that keeps it
// away from the server's own network. It does not know what is sent and does not retry (cluster/live/trigger).
package webhook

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
	"time"
)

// Limits of a request.
const (
	requestTimeout = 15 * time.Second
	maxRedirects   = 3
	maxAnswerBytes = 64 << 10 // of the headers, and of the body
	maxRetryAfter  = time.Hour
)

// Client posts messages. It is safe for concurrent use.
type Client struct{ http http.Client }

// NewClient returns a client whose every connection passes the guard. It uses no proxy, which would resolve names in the guard's
// place.
func NewClient(g Guard) *Client {
	return &Client{http.Client{
		Transport: &http.Transport{
			DialContext: g.Dial, DisableCompression: true, MaxResponseHeaderBytes: maxAnswerBytes,
			TLSHandshakeTimeout: requestTimeout, IdleConnTimeout: time.Minute, MaxIdleConnsPerHost: 16,
		},
		CheckRedirect: checkRedirect, Timeout: requestTimeout,
	}}
}

// checkRedirect follows 307 and 308. The others would turn the request into a GET, whose 200 would count as a delivery.
func checkRedirect(req *http.Request, via []*http.Request) error {
	if req.Method != via[0].Method || len(via) > maxRedirects || via[len(via)-1].URL.Scheme == "https" && req.URL.Scheme != "https" {
		return http.ErrUseLastResponse
	}
	req.Header.Del("Referer") // the URL may hold a token
	keepHeadersAtHome(req, via)
	return nil
}

// Close closes the connections that are idle.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Message is one request.
type Message struct {
	URL, Secret string
	ID          string // the same in every attempt; without a point
	Body        []byte // JSON
	// Headers are added for the URL's host alone. Their values are secrets.
	Headers map[string]string
	// OldSecrets sign too, each before its instant.
	OldSecrets map[string]time.Time

	Method string // POST if it is empty
	Test   bool   // adds TestHeader
}

// TestHeader marks the request of a test.
const TestHeader = "Muster-Test"

// Answer is what a receiver has answered.
type Answer struct {
	Status int
	Body   []byte // its beginning
}

// StatusError is an answer other than 2xx.
type StatusError struct {
	Status     int
	RetryAfter time.Duration // 0 if the answer does not say
	Body       string        // its beginning, which may repeat secrets and personal data
}

// Error names the status, and nothing else that the receiver wrote.
func (e *StatusError) Error() string {
	return strings.TrimSpace(fmt.Sprintf("the receiver answered %d %s", e.Status, http.StatusText(e.Status)))
}

// Post makes one attempt. Errors have no more of the URL than its host.
func (c *Client) Post(ctx context.Context, m Message) error {
	_, err := c.Exchange(ctx, m)
	return err
}

// Exchange is Post, and also returns the answer if there was one. That may repeat secrets: see Redact.
func (c *Client) Exchange(ctx context.Context, m Message) (Answer, error) {
	now := time.Now()
	signatures, err := m.signatures(now)
	if err != nil {
		return Answer{}, err
	}
	req, err := http.NewRequestWithContext(ctx, cmp.Or(m.Method, http.MethodPost), m.URL, bytes.NewReader(m.Body))
	if err != nil {
		return Answer{}, withoutURL(err)
	}
	if err := addHeaders(req.Header, m.Headers); err != nil {
		return Answer{}, err
	}
	if m.Test {
		req.Header.Set(TestHeader, "true")
	}
	if len(m.Body) > 0 {
		req.Header.Set("Content-Type", "application/json")
	}
	req.Header.Set("User-Agent", "Muster")
	req.Header.Set("Webhook-Id", m.ID)
	req.Header.Set("Webhook-Timestamp", timestampOf(now))
	req.Header.Set("Webhook-Signature", signatures)
	res, err := c.http.Do(req)
	if err != nil {
		return Answer{}, withoutURL(err)
	}
	defer res.Body.Close()
	answer := Answer{Status: res.StatusCode}
	answer.Body, _ = io.ReadAll(io.LimitReader(res.Body, maxAnswerBytes)) // the status counts even if the body breaks off
	if res.StatusCode/100 == 2 {
		return answer, nil
	}
	return answer, &StatusError{res.StatusCode, retryAfter(res.Header.Get("Retry-After"), time.Now()), string(answer.Body)}
}

func withoutURL(err error) error {
	var failed *url.Error
	switch {
	case !errors.As(err, &failed):
		return err
	case failed.Timeout():
		return errors.New("the receiver did not answer in time")
	case errors.Is(err, io.EOF):
		return errors.New("the receiver closed the connection without an answer")
	}
	if before, _, quotes := strings.Cut(failed.Err.Error(), ` "`); quotes { // net/http quotes a malformed answer, which may repeat the URL
		return errors.New(before)
	}
	return failed.Err
}

// retryAfter reads seconds or a date.
func retryAfter(header string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	if at, err := http.ParseTime(header); err == nil {
		return min(max(at.Sub(now), 0), maxRetryAfter)
	}
	return 0
}

// Origin returns what may be shown of a URL: its scheme and host. Many receivers have a token in the rest.
func Origin(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return ""
	}
	return u.Scheme + "://" + u.Host
}
