package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/google/renameio/v2"
)

const defaultProfile = "default"

// profile is how a client reaches its servers. Each is a file that only its owner may read.
type profile struct {
	URL      string `json:"url"`
	CA       string `json:"ca,omitempty"`
	Token    string `json:"token,omitempty"`
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
	Insecure bool   `json:"insecure,omitempty"`
}

var profileName = regexp.MustCompile(`^\w[\w.-]*$`)

func profilePath(name string) (string, error) {
	if !profileName.MatchString(name) {
		return "", usagef("%q is not the name of a profile; use letters, digits, _, . and -", name)
	}
	dir := os.Getenv("XDG_CONFIG_HOME")
	if !filepath.IsAbs(dir) {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", usagef("there is no folder for profiles: %v", err)
		}
		dir = filepath.Join(home, ".config")
	}
	return filepath.Join(dir, "muster", "profiles", name+".json"), nil
}

// loadProfile reads a profile. The default one need not exist, nor need its folder be within reach.
func loadProfile(name string) (*profile, error) {
	p := &profile{}
	var info fs.FileInfo
	path, err := profilePath(name)
	if err == nil {
		info, err = os.Stat(path)
	}
	switch {
	case name == "", err != nil && name == defaultProfile:
		return p, nil
	case errors.Is(err, fs.ErrNotExist):
		return nil, usagef("there is no profile %s; make it with muster login --profile %[1]s", name)
	case err != nil:
		return nil, err
	case info.Mode().Perm()&0o077 != 0:
		return nil, usagef("others can read or change the profile %s, so it is not used; run chmod 600 on it, and replace its secret if they may have", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	dec := json.NewDecoder(f)
	dec.DisallowUnknownFields()
	if err := dec.Decode(p); err != nil {
		return nil, usagef("the profile %s cannot be read: %v; muster login writes it anew", path, err)
	}
	return p, nil
}

// save replaces the file, which never has a mode other than 0600.
func (p *profile) save(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := renameio.TempFile(filepath.Dir(path), path)
	if err != nil {
		return err
	}
	enc := json.NewEncoder(f)
	enc.SetIndent("", "  ")
	if err = enc.Encode(p); err == nil {
		err = f.CloseAtomicallyReplace()
	}
	return errors.Join(err, f.Cleanup())
}

// hasServers says whether all of some URLs are the profile's.
func (p *profile) hasServers(urls string) bool {
	split := func(urls string) (all []string) {
		for url := range strings.SplitSeq(urls, ",") {
			all = append(all, strings.Trim(url, " /"))
		}
		return all
	}
	return !slices.ContainsFunc(split(urls), func(url string) bool { return !slices.Contains(split(p.URL), url) })
}

// fillFrom takes what is missing from another profile.
func (p *profile) fillFrom(saved *profile) {
	p.URL, p.CA, p.Insecure = cmp.Or(p.URL, saved.URL), cmp.Or(p.CA, saved.CA), p.Insecure || saved.Insecure
	if p.Token == "" && (p.User == "" || p.User == saved.User) {
		p.Token, p.User, p.Password = saved.Token, saved.User, cmp.Or(p.Password, saved.Password)
	}
}
