package certs

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// AuthorityKeys returns the keys of authorities that lie in a folder. No server needs them, and who has one can sign for years.
func AuthorityKeys(dir string) []string {
	return slices.DeleteFunc([]string{keyFile(dir, clientAuthority), keyFile(dir, peerAuthority)}, func(path string) bool { return !exists(path) })
}

// CheckServersFolder refuses a folder into which CopyForServers must not write the set of dir.
func CheckServersFolder(dir, to string) error {
	own, err := filepath.Abs(dir)
	if other, _ := filepath.Abs(to); err == nil && other == own {
		return fmt.Errorf("%s is the folder of the authorities; choose another one for the servers", to)
	}
	if keys := AuthorityKeys(to); len(keys) > 0 {
		return fmt.Errorf("%s is the key of an authority, which servers must not get; choose another folder for them", keys[0])
	}
	return nil
}

// CopyForServers copies a set without the keys of its authorities into a folder, which is made if need be.
func CopyForServers(dir, to string) error {
	if err := CheckServersFolder(dir, to); err != nil {
		return err
	}
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}
	for _, name := range []string{certFile("", clientAuthority), certFile("", peerAuthority), keyFile("", serverLeaf), certFile("", serverLeaf), keyFile("", peerLeaf), certFile("", peerLeaf)} {
		mode := fs.FileMode(0o644)
		if filepath.Ext(name) == ".key" {
			mode = 0o600
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		if err == nil {
			err = replaceFile(filepath.Join(to, name), content, mode)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
