package main

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"golang.org/x/term"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/transport/certs"
)

const defaultURL = "http://127.0.0.1:7070"

// serverFlags say which server a command asks, and as whom. Every command that is a client embeds them.
type serverFlags struct {
	URL          string `help:"Server URL, or a comma-separated list of nodes; default from the profile, or http://127.0.0.1:7070." env:"MUSTER_URL" placeholder:"URL"`
	CA           string `help:"CA certificate of the server, if the system does not trust it." env:"MUSTER_CA" placeholder:"FILE"`
	Token        string `help:"Access token. Command lines are visible to other users, so prefer the environment variable or a file." env:"MUSTER_TOKEN"`
	TokenFile    string `help:"File with the token." env:"MUSTER_TOKEN_FILE" placeholder:"FILE"`
	User         string `help:"User, in place of a token. The password is asked for, or taken from MUSTER_PASSWORD." env:"MUSTER_USER" placeholder:"NAME"`
	PasswordFile string `help:"File with the user's password." env:"MUSTER_PASSWORD_FILE" placeholder:"FILE"`
	Profile      string `help:"Connection profile, as saved by muster login." default:"default" env:"MUSTER_PROFILE" placeholder:"NAME"`
	Insecure     bool   `help:"Allow sending credentials to another machine without TLS."`
}

// connect returns a client. The command line and the environment count before the profile.
func (f *serverFlags) connect(ctx context.Context, io streams) (*client.Client, error) {
	p, err := f.given()
	if err != nil {
		return nil, err
	}
	saved, err := loadProfile(f.Profile)
	if err != nil {
		return nil, err
	}
	if p.URL == "" || saved.hasServers(p.URL) { // a profile's secret goes to no other server
		p.fillFrom(saved)
	}
	return p.open(ctx, io)
}

// readFlags are those of the commands that send statements.
type readFlags struct {
	Consistency string `help:"Read consistency level: linearizable (default), session, local, or a staleness bound such as 'bounded 5s'." env:"MUSTER_CONSISTENCY" placeholder:"LEVEL"`
}

func (f readFlags) apply(c *client.Client) error {
	if c.SetConsistency(f.Consistency) != nil {
		return usagef("--consistency is linearizable, session, local, or such as 'bounded 5s', not %q", f.Consistency)
	}
	return nil
}

// given returns what the command line and the environment say.
func (f *serverFlags) given() (*profile, error) {
	p := &profile{URL: f.URL, CA: f.CA, User: f.User, Insecure: f.Insecure}
	if f.User != "" {
		password, err := readSecret("--password-file", f.PasswordFile)
		p.Password = cmp.Or(password, os.Getenv("MUSTER_PASSWORD"))
		return p, err
	}
	token, err := readSecret("--token-file", f.TokenFile)
	p.Token = cmp.Or(token, f.Token)
	return p, err
}

// open returns a client, after it has asked for a password that is missing.
func (p *profile) open(ctx context.Context, io streams) (*client.Client, error) {
	trust, err := certs.ClientConfig(p.CA)
	if err != nil {
		return nil, usagef("--ca: %v", err)
	}
	if p.User != "" && p.Password == "" {
		if p.Password, err = askSecret(ctx, io, "password", "MUSTER_PASSWORD or --password-file"); err != nil {
			return nil, err
		}
	}
	p.URL = cmp.Or(p.URL, defaultURL)
	c, err := client.Open(client.Config{URL: p.URL, TLS: trust, Token: p.Token, User: p.User, Password: p.Password, Insecure: p.Insecure})
	if err != nil {
		return nil, usagef("%v", err)
	}
	return c, nil
}

// askSecret reads a line from the terminal without showing it.
func askSecret(ctx context.Context, io streams, what, otherwise string) (string, error) {
	stdin := int(os.Stdin.Fd())
	state, err := term.GetState(stdin)
	if err != nil || !io.terminal {
		return "", usagef("there is no terminal to ask for the %s; give it with %s", what, otherwise)
	}
	fmt.Fprintf(io.err, "%s: ", what)
	defer fmt.Fprintln(io.err)
	var secret []byte
	read := make(chan error, 1)
	go func() {
		var err error
		secret, err = term.ReadPassword(stdin)
		read <- err
	}()
	select {
	case err := <-read:
		return string(secret), err
	case <-ctx.Done():
		return "", cmp.Or(term.Restore(stdin, state), ctx.Err())
	}
}
