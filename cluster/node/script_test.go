package node

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/script"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// TestScripts plays the scripts of testdata (package script) with a node on disk.
//
//	open, close            the node
//	base NAME SPREAD       makes a base over so many groups
//	add NAME FROM TO       writes contacts with numbers for ids
//	count NAME CONDITION   counts
//	groups NAME            tells which groups hold something of a base
//	drop NAME              drops a base
func TestScripts(t *testing.T) {
	script.Play(t, "testdata/*.txt", func(t *testing.T) func([]string) string {
		return (&scripted{t: t, dir: t.TempDir()}).do
	})
}

// scripted is a node that a script plays with.
type scripted struct {
	t   *testing.T
	dir string
	n   *Node
}

func (s *scripted) do(words []string) string {
	ctx := s.t.Context()
	var err error
	number := func(i int) int {
		n, err := strconv.Atoi(words[i])
		if err != nil {
			s.t.Fatal(err)
		}
		return n
	}
	switch words[0] {
	case "open":
		s.n, err = Open(Config{Dir: s.dir})
	case "close":
		err = s.n.Close(ctx)
	case "base":
		_, err = s.n.CreateBase(ctx, words[1], schema.BaseOptions{Spread: number(2)})
	case "drop":
		err = s.n.DropBase(ctx, words[1])
	default:
		sch, err := s.n.Schema(words[1])
		if err != nil {
			return "error: " + err.Error()
		}
		return s.with(sch, words, number)
	}
	if err != nil {
		return "error: " + err.Error()
	}
	return "ok"
}

// with carries out a command about a base that there is.
func (s *scripted) with(sch *schema.Schema, words []string, number func(int) int) string {
	switch words[0] {
	case "add":
		up := &change.Upsert{}
		for id := number(2); id <= number(3); id++ {
			up.IDs.AppendString(strconv.Itoa(id))
		}
		w, err := s.n.Write(s.t.Context(), sch, &change.Change{Parts: []change.Part{up}}, Batch{})
		return fmt.Sprintf("%d created, %d updated, %v", w.Created, w.Updated, err)
	case "count":
		text := "COUNT"
		for _, w := range words[2:] {
			text += " " + w
		}
		return fmt.Sprint(counted(s.t, s.n, sch, text))
	case "groups":
		var names []string
		for _, g := range s.n.locals() {
			if g.sm.Shard(sch.Base) != nil {
				names = append(names, g.Name())
			}
		}
		return fmt.Sprint(names)
	}
	s.t.Fatalf("there is no command %q", words[0])
	return ""
}
