// Package broker owns Kafka's protocol: the address of a topic, TLS and SASL, reading records within limits, and producing them. Every
// connection passes the guard of addresses, also to the brokers that other brokers name. It keeps no position and does not retry
// (cluster/intake/source/kafka, cluster/live/trigger).
package broker

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/pattern"
)

// Scheme begins the URL of a topic.
const Scheme = "kafka://"

const (
	maxURLBytes    = 4096
	requestTimeout = 15 * time.Second
)

var (
	topicName = pattern.Lazy(`^[a-zA-Z0-9._-]{1,249}$`)
	hostName  = regexp.MustCompile(`^[a-zA-Z0-9._:-]+$`)
)

// Topic is a topic with what it takes to reach it.
type Topic struct {
	Name  string
	seeds []string    // host:port
	tls   *tls.Config // nil without TLS
	sasl  sasl.Mechanism
}

// OptionError says what is wrong with one option. It never repeats a secret.
type OptionError struct{ Option, Msg, Hint string }

// Error returns the message.
func (e *OptionError) Error() string { return e.Msg }

// NewTopic reads kafka://host:port,host:port/topic, the options tls, ca, sasl and user, and the secret password. It passes over
// other options.
func NewTopic(url string, options, secrets map[string]string) (t *Topic, err error) {
	if t, err = parseURL(url); err != nil {
		return nil, err
	}
	if t.tls, err = tlsOf(options["tls"], options["ca"]); err != nil {
		return nil, err
	}
	t.sasl, err = saslOf(options["sasl"], options["user"], secrets["password"])
	return t, err
}

func parseURL(url string) (*Topic, error) {
	rest, isKafka := strings.CutPrefix(url, Scheme)
	hosts, name, _ := strings.Cut(rest, "/")
	switch {
	case len(url) > maxURLBytes:
		return nil, fmt.Errorf("a URL has at most %d bytes", maxURLBytes)
	case !isKafka || name == "":
		return nil, errors.New("this is not a URL such as kafka://broker:9092/orders")
	case strings.Contains(rest, "@"):
		return nil, errors.New("the URL of a topic has no login; that is given by the options sasl, user and password")
	case !topicName().MatchString(name):
		return nil, errors.New("the name of a topic has up to 249 letters, digits, points, hyphens and underscores")
	}
	t := &Topic{Name: name, seeds: strings.Split(hosts, ",")}
	for i, seed := range t.seeds {
		host, port, err := net.SplitHostPort(seed)
		if n, _ := strconv.ParseUint(port, 10, 64); err != nil || n == 0 || n > 65535 || !hostName.MatchString(host) {
			return nil, fmt.Errorf("broker %d of the URL is not HOST:PORT, such as broker:9092", i+1)
		}
	}
	return t, nil
}

func tlsOf(on, ca string) (*tls.Config, error) {
	switch on = strings.ToLower(on); {
	case on != "" && on != "true" && on != "false":
		return nil, &OptionError{"tls", "tls is true or false", ""}
	case on != "true" && ca != "":
		return nil, &OptionError{"ca", "ca checks the certificates of TLS, which is off", "add tls = true"}
	case on != "true":
		return nil, nil
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca == "" {
		return cfg, nil
	}
	if cfg.RootCAs = x509.NewCertPool(); !cfg.RootCAs.AppendCertsFromPEM([]byte(ca)) {
		return nil, &OptionError{"ca", "ca holds no certificate", "give the text that begins with -----BEGIN CERTIFICATE-----, not the name of a file"}
	}
	return cfg, nil
}

func saslOf(mechanism, user, password string) (sasl.Mechanism, error) {
	const choices = "write sasl = 'plain', 'scram-sha-256' or 'scram-sha-512'"
	switch {
	case mechanism == "" && user == "" && password == "":
		return nil, nil
	case mechanism == "":
		return nil, &OptionError{"user", "a login needs the mechanism that the brokers ask for", choices}
	case user == "" || password == "":
		return nil, &OptionError{"sasl", "sasl needs a user and a password", "add user = '…', password = '…'"}
	}
	switch strings.ToLower(mechanism) {
	case "plain":
		return plain.Auth{User: user, Pass: password}.AsMechanism(), nil
	case "scram-sha-256":
		return scram.Auth{User: user, Pass: password}.AsSha256Mechanism(), nil
	case "scram-sha-512":
		return scram.Auth{User: user, Pass: password}.AsSha512Mechanism(), nil
	}
	return nil, &OptionError{"sasl", "this mechanism of SASL is not supported", choices}
}

// Check refuses a topic if the text of a broker's address shows that the guard blocks it.
func (t *Topic) Check(g webhook.Guard) error {
	for _, seed := range t.seeds {
		host, port, _ := net.SplitHostPort(seed)
		if err := g.CheckHost(host, port); err != nil {
			return err
		}
	}
	return nil
}

// client returns a client that connects when it is first used.
func (t *Topic) client(g webhook.Guard, more ...kgo.Opt) (*kgo.Client, error) {
	opts := []kgo.Opt{
		kgo.SeedBrokers(t.seeds...), kgo.ClientID("muster"), kgo.DisableClientMetrics(),
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			return t.dial(ctx, g, network, address)
		}),
		kgo.RequestRetries(len(t.seeds)), kgo.FetchMaxBytes(fetchBytes), kgo.BrokerMaxReadBytes(maxAnswerBytes),
	}
	if t.sasl != nil {
		opts = append(opts, kgo.SASL(t.sasl))
	}
	return kgo.NewClient(append(opts, more...)...)
}

func (t *Topic) dial(ctx context.Context, g webhook.Guard, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	conn, err := g.Dial(ctx, network, address)
	if err != nil || t.tls == nil {
		return conn, err
	}
	cfg := t.tls.Clone()
	cfg.ServerName, _, _ = net.SplitHostPort(address)
	secured := tls.Client(conn, cfg)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("TLS with %s failed: %s; %s", address, err.Error(), adviceOnTLS(err))
	}
	return secured, nil
}

func adviceOnTLS(err error) string {
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "give its authority as the option ca"
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return "the broker needs a valid certificate for the name that it advertises"
	}
	return "if that port has no TLS, leave out the option tls"
}
