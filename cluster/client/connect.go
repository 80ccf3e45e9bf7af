package client

import (
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/client/internal/transport"
)

// failoverWithin is how long a request goes round several servers. An election takes far less.
const failoverWithin = 20 * time.Second

// Config says where the servers are and who asks.
type Config struct {
	// URL is that of a server, such as https://db.example.com:7070, or those of several nodes of a cluster with commas between.
	URL string
	// TLS, if nil, trusts the authorities of the system.
	TLS *tls.Config
	// Token, or else User and Password, log in.
	Token, User, Password string
	// Insecure lets credentials go to another machine without TLS.
	Insecure bool
	// Transport, if not nil, carries the requests in place of connections of the client's own.
	Transport http.RoundTripper
}

// New returns a client without credentials.
func New(servers string) (*Client, error) { return Open(Config{URL: servers}) }

// Open returns a client. It connects with the first request.
func Open(cfg Config) (*Client, error) {
	c := &Client{}
	config := transport.Config{Sending: c.identify, Answered: c.fresh.follow}
	remote, exposed := false, ""
	for server := range strings.SplitSeq(cfg.URL, ",") {
		u, err := url.Parse(strings.TrimSpace(server))
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
			return nil, fmt.Errorf("%q is not the URL of a server; write it like http://127.0.0.1:7070", server)
		}
		if u.User != nil && cfg.User == "" {
			cfg.User = u.User.Username()
			cfg.Password, _ = u.User.Password()
		}
		u.User = nil // messages show the URL
		config.URLs = append(config.URLs, strings.TrimSuffix(u.String(), "/"))
		if host := u.Hostname(); host != "localhost" && !net.ParseIP(host).IsLoopback() {
			if remote = true; u.Scheme == "http" {
				exposed = u.Host
			}
		}
	}
	switch {
	case strings.ContainsFunc(cfg.Token, func(r rune) bool { return r <= ' ' || r > '~' }):
		return nil, errors.New("the token has a blank or another character that no token has; copy it again")
	case cfg.Token != "":
		c.authorization = "Bearer " + cfg.Token
	case cfg.User != "":
		c.authorization = "Basic " + base64.StdEncoding.EncodeToString([]byte(cfg.User+":"+cfg.Password))
	}
	if c.authorization != "" && exposed != "" && !cfg.Insecure {
		return nil, fmt.Errorf("the login would go to %s without TLS, for everybody on the way to read; write https://, or add --insecure", exposed)
	}
	connections := transport.Connections(cfg.TLS)
	connections.Proxy, connections.DisableCompression = http.ProxyFromEnvironment, !remote
	config.HTTP = &http.Client{CheckRedirect: c.checkRedirect, Transport: connections}
	if cfg.Transport != nil {
		config.HTTP.Transport = cfg.Transport
	}
	if c.failsOver = len(config.URLs) > 1; c.failsOver {
		config.RetryFor = failoverWithin
	}
	c.transport = transport.New(config)
	return c, nil
}

// identify gives a request the login and the session.
func (c *Client) identify(header http.Header) {
	if c.authorization != "" {
		header.Set("Authorization", c.authorization)
	}
	c.fresh.demand(header)
}

// checkRedirect keeps credentials from another port and from plain HTTP, to which net/http would pass them on.
func (c *Client) checkRedirect(_ *http.Request, via []*http.Request) error {
	if c.authorization != "" || len(via) >= 10 {
		return http.ErrUseLastResponse
	}
	return nil
}

// URL returns that of the server to which requests go at present.
func (c *Client) URL() string { return c.transport.URL() }
