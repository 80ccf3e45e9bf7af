package main

import (
	"strings"
	"testing"
)

// TestCandidates: a line ends at the cursor, so a space at its end begins an empty word.
func TestCandidates(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"se": "serve", "c": "completion", "admin ma": "may-stop", "admin backup ver": "verify", "completion ": "bash zsh fish",
		"serve --ch": "--check", "admin status --wait --time": "--timeout", "serve --help --ch": "--check",
		"serve --log ": "debug info warn error", "serve --log=w": "--log=warn", "serve --log = w": "warn", "serve --log =": "debug info warn error",
		"serve --log = warn --ch": "--check", "serve --data ": "", "serve --data=": "", "query -c --ba": "", "query -c admin --bas": "--base",
	} {
		got := muster(t, exitOK, append([]string{"candidates", "--"}, strings.Split(line, " ")...)...)
		if got = strings.Join(strings.Fields(got), " "); got != want {
			t.Errorf("behind %q come %q, want %q", line, got, want)
		}
	}
	for _, shell := range []string{"bash", "zsh", "fish"} {
		mustSay(t, muster(t, exitOK, "completion", shell), "for "+shell, "muster candidates --")
	}
}
