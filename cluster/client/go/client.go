// Package muster is a small client of Muster that needs only the standard library: queries, a writer that batches and retries
// safely, and a watch that resumes. Loads of large files, backups and the administration of a cluster are in cluster/client.
package muster

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/client/go/internal/transport"
)

// Options says where the servers are and who asks. Only URLs is needed.
type Options struct {
	URLs []string // such as http://127.0.0.1:7070; several for the nodes of a cluster
	Base string
	// PreferFirst sends reads to the first address that works, as writes are, and does not spread them over all.
	PreferFirst bool

	// Token, or User and Password, log in. They go to another machine only over TLS, unless Insecure is set.
	Token, User, Password string
	Insecure              bool
	CA                    []byte // the text of ca.crt, which is trusted in place of the system's authorities

	Consistency string        // how fresh reads must be, such as "session"
	Timeout     time.Duration // how long a statement may be silent; zero is 5 minutes
	Silence     time.Duration // how long a watch or a batch may be silent; zero is 30 seconds
	RetryFor    time.Duration // how long a request is sent again after its first failure; zero is a minute
	OnRetry     func(*Error)  // is told of each failure that is tried again, on any goroutine
}

// Client talks to a server or to the nodes of a cluster. It is safe for concurrent use.
type Client struct {
	options       Options
	transport     *transport.Client
	authorization string
	http          *http.Client
	session       session
}

// NewClient returns a client, which connects with its first request.
func NewClient(options Options) (*Client, error) {
	options.Timeout = cmp.Or(options.Timeout, 5*time.Minute)
	options.Silence = cmp.Or(options.Silence, 30*time.Second)
	options.RetryFor = cmp.Or(options.RetryFor, time.Minute)
	c := &Client{options: options}
	c.session.level = options.Consistency
	var err error
	if c.authorization, err = authorization(options); err != nil {
		return nil, err
	}
	urls, err := addresses(options.URLs, c.authorization != "" && !options.Insecure)
	if err != nil {
		return nil, err
	}
	if c.http, err = httpClient(options.CA); err != nil {
		return nil, err
	}
	config := transport.Config{URLs: urls, HTTP: c.http, RetryFor: options.RetryFor, Sending: c.identify, Answered: c.session.follow}
	if options.OnRetry != nil {
		config.OnRetry = func(err error) { options.OnRetry(asError(err)) }
	}
	c.transport = transport.New(config)
	return c, nil
}

// identify gives a request the login and the session.
func (c *Client) identify(header http.Header) {
	for name, value := range map[string]string{
		"Authorization": c.authorization, "Muster-Consistency": c.session.consistency(), sessionHeader: c.session.get(),
	} {
		if value != "" {
			header.Set(name, value)
		}
	}
}

// Close closes idle connections. It closes no writer and no watch.
func (c *Client) Close() { c.http.CloseIdleConnections() }

func authorization(o Options) (string, error) {
	switch {
	case o.Token != "" && o.User != "":
		return "", errors.New("there is both a token and a user; give one of them")
	case strings.ContainsFunc(o.Token, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "", errors.New("the token has a blank or another character that no token has; trim the line break, or copy it again")
	case o.Token != "":
		return "Bearer " + o.Token, nil
	case o.User != "":
		return "Basic " + base64.StdEncoding.EncodeToString([]byte(o.User+":"+o.Password)), nil
	}
	return "", nil
}

func addresses(urls []string, needTLS bool) (servers []string, _ error) {
	if len(urls) == 0 {
		return nil, errors.New("there is no address; give one like http://127.0.0.1:7070")
	}
	for _, address := range urls {
		u, err := url.Parse(address)
		switch {
		case strings.Contains(address, "@"): // messages show the URL
			return nil, errors.New("an address has a user in it; give User and Password beside it")
		case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || strings.ContainsAny(address, "?#"):
			return nil, fmt.Errorf("%q is not the address of a server; write it like http://127.0.0.1:7070", address)
		case needTLS && u.Scheme == "http" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback():
			return nil, fmt.Errorf("the login would go to %s without TLS; write https://, or set Insecure", address)
		}
		servers = append(servers, strings.TrimRight(address, "/"))
	}
	return servers, nil
}

func httpClient(ca []byte) (*http.Client, error) {
	trust := &tls.Config{}
	if len(ca) > 0 {
		if trust.RootCAs = x509.NewCertPool(); !trust.RootCAs.AppendCertsFromPEM(ca) {
			return nil, errors.New("CA has no certificate; give the text of ca.crt, not its path")
		}
	}
	return &http.Client{
		// No redirect is followed, so credentials reach only the given addresses.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport:     transport.Connections(trust),
	}, nil
}

func (c *Client) basePath() (string, error) {
	if c.options.Base == "" {
		return "", errors.New("the client has no base; name one when you make it")
	}
	return "/v1/bases/" + url.PathEscape(c.options.Base), nil
}
