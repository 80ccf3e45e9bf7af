package replica

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/script"
	"github.com/musterdb/muster/cluster/replica/command"
)

// TestScripts plays the scripts of testdata (package script) with a group on disk.
//
//	open [versions=N]        opens the group by a program that knows N versions of the cluster, 2 if it is left out
//	add TEXT [producer/seq]  proposes an entry; refuse TEXT one that the state machine refuses
//	raise N                  raises the version of the cluster
//	image, close             writes an image, closes the group
//	show                     tells the entries, and the version under which each took effect since the group was opened
func TestScripts(t *testing.T) {
	script.Play(t, "testdata/*.txt", func(t *testing.T) func([]string) string {
		return (&scripted{t: t, dir: t.TempDir()}).do
	})
}

// scripted is a group that a script plays with.
type scripted struct {
	t   *testing.T
	dir string
	g   *Group
	j   *journal
}

// do carries out a command and returns its answer.
func (s *scripted) do(words []string) string {
	rest := append(words[1:], "", "")
	switch words[0] {
	case "open":
		known := []Behaviour{{MaxProducers: 2, ProducerTTL: time.Hour}, {MaxProducers: 1, ProducerTTL: time.Hour}}
		if rest[0] == "versions=1" {
			known = known[:1]
		}
		var err error
		if s.g, s.j, err = try(s.t, Config{Dir: s.dir, Behaviours: known}); err != nil {
			return "error: " + strings.ReplaceAll(err.Error(), s.dir, "DIR")
		}
		return fmt.Sprintf("open with %d entries, version %d of the cluster", len(s.j.list()), s.g.Version())
	case "add", "refuse":
		return s.propose(words[0], rest[0], rest[1])
	case "raise":
		to, err := strconv.ParseUint(rest[0], 10, 64)
		return s.said(errors.Join(err, s.g.Raise(s.t.Context(), to)))
	case "image":
		return s.said(s.g.SnapshotNow(s.t.Context()))
	case "close":
		return s.said(s.g.Close())
	case "show":
		return fmt.Sprint(s.j.list(), " under ", s.j.versions)
	}
	s.t.Fatalf("there is no command %q", words[0])
	return ""
}

func (s *scripted) said(err error) string {
	if err != nil {
		return "error: " + err.Error()
	}
	return "ok"
}

// propose proposes an entry, of a producer session and sequence if one is given as 1/7.
func (s *scripted) propose(kind, text, of string) string {
	p := Proposal{Kind: kindAdd, Payload: []byte(text)}
	if kind == "refuse" {
		p.Kind = kindRefuse
	}
	if id, seq, ok := strings.Cut(of, "/"); ok {
		n, err := strconv.ParseUint(seq, 10, 64)
		if err != nil {
			s.t.Fatal(err)
		}
		p.Producer = command.Producer{ID: pid(id[0]), Seq: n}
	}
	res, err := s.g.Propose(s.t.Context(), p)
	switch {
	case err != nil:
		return s.said(err)
	case res.Err != nil:
		return fmt.Sprintf("entry %d: refused", res.Index)
	case res.Duplicate:
		return fmt.Sprintf("entry %d: was there before", res.Index)
	}
	return fmt.Sprintf("entry %d: ok", res.Index)
}
