package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// loginCmd writes a profile.
type loginCmd struct {
	Server serverFlags `embed:""`
}

// Help is the example that --help shows.
func (loginCmd) Help() string {
	return "Examples:\n  muster login --url https://db.example.com:7070 --ca ca.crt\n  muster login --url https://db.example.com:7070 --user ann --profile work\n\n" +
		"It asks for the token or the password. Later commands use the profile."
}

// Run keeps the credentials if the server accepts them.
func (c *loginCmd) Run(ctx context.Context, io streams) error {
	path, err := profilePath(c.Server.Profile)
	if err != nil {
		return err
	}
	p, err := c.Server.given()
	if err != nil {
		return err
	}
	if saved, err := loadProfile(c.Server.Profile); err == nil && p.URL == "" { // a new secret for the same server
		p.fillFrom(&profile{URL: saved.URL, CA: saved.CA, Insecure: saved.Insecure})
	}
	if p.CA != "" {
		if p.CA, err = filepath.Abs(p.CA); err != nil {
			return err
		}
	}
	if p.Token == "" && p.User == "" {
		if p.Token, err = askSecret(ctx, io, "token", "MUSTER_TOKEN or --token-file"); err != nil {
			return err
		}
	}
	server, err := p.open(ctx, io)
	if err != nil {
		return err
	}
	answer, err := server.Query(ctx, "", "SHOW BASES", "csv")
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if err := p.save(path); err != nil {
		return err
	}
	_, err = fmt.Fprintf(io.out, "logged in at %s; the profile is %s\n", server.URL(), path)
	return err
}

// logoutCmd removes a profile.
type logoutCmd struct {
	Profile string `help:"Name of the profile." default:"default" env:"MUSTER_PROFILE" placeholder:"NAME"`
}

// Run removes the file.
func (c *logoutCmd) Run(io streams) error {
	path, err := profilePath(c.Profile)
	if err != nil {
		return err
	}
	if err := os.Remove(path); errors.Is(err, fs.ErrNotExist) {
		return usagef("there is no profile %s", c.Profile)
	} else if err != nil {
		return err
	}
	_, err = fmt.Fprintf(io.out, "profile %s removed; its token or password stays valid\n", c.Profile)
	return err
}
