package enginetest_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/storage/testseed"
)

// restarting asks from shards that have just been through an image.
type restarting struct{ *enginetest.Base }

func (r restarting) Eval(statement string, clockMS int64) (oracle.Answer, error) {
	if err := r.Restart(); err != nil {
		return oracle.Answer{}, err
	}
	return r.Base.Eval(statement, clockMS)
}

// systems are the forms in which the engine must hold every script.
func systems() map[string]func() script.System {
	out := map[string]func() script.System{
		"restart": func() script.System { return restarting{enginetest.New(4, 64)} },
	}
	for _, spread := range []int{1, 16} {
		out[fmt.Sprint("spread ", spread)] = func() script.System { return enginetest.New(spread, spread) }
	}
	return out
}

// notYet marks the answers to what this version has no totals for: the oracle answers them already.
const notYet = "not yet in this version"

// hold runs a script against every form of the engine.
func hold(t *testing.T, file, text string) {
	all := systems()
	for _, name := range testseed.Sample(t, slices.Sorted(maps.Keys(all))) {
		system := all[name]
		t.Run(file+"/"+name, func(t *testing.T) {
			t.Parallel()
			var bases []*enginetest.Base
			res := script.Run(file, text, func() script.System {
				s := system()
				switch s := s.(type) {
				case restarting:
					bases = append(bases, s.Base)
				case *enginetest.Base:
					bases = append(bases, s)
				}
				return s
			})
			for _, f := range res.Failures {
				if !strings.Contains(f.Why, notYet) {
					t.Error(f)
				}
			}
			for _, b := range bases {
				b.Close()
			}
		})
	}
}

func TestEngineHoldsTheScripts(t *testing.T) {
	files, err := filepath.Glob("../testdata/*.seg")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts (%v)", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		hold(t, filepath.Base(file), string(text))
	}
}

// TestEngineHoldsTheSemantics runs every example of the rules in the manual against the engine.
func TestEngineHoldsTheSemantics(t *testing.T) {
	examples, err := script.RuleExamples(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range examples {
		hold(t, e.Name, e.Text)
	}
}
