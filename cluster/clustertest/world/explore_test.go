package world

import (
	"go/build"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

func TestWorldImportsNothingOfMuster(t *testing.T) {
	pkg, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range pkg.Imports {
		if strings.Contains(path, "musterdb") {
			t.Errorf("the world imports %s, and so may share its faults", path)
		}
	}
}

func TestShorteningKeepsOnlyWhatFails(t *testing.T) {
	h := Draw(testseed.Draw(t), 1)
	if !slices.Equal(h.steps, Draw(h.Seed, 1).steps) {
		t.Fatal("a seed does not repeat its steps")
	}
	h.settings = settings
	want := History{Nodes: 1, Seed: h.Seed, settings: []string{slowProvider}, steps: []step{h.steps[0], h.steps[41], h.steps[stepsInHistory-1]}}
	got := shorten(h, func(shorter History) bool {
		kept := where(want.steps, func(s step) bool { return slices.Contains(shorter.steps, s) })
		return len(kept) == len(want.steps) && slices.Contains(shorter.settings, slowProvider)
	})
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%d steps and the settings %q are left", len(got.steps), got.settings)
	}
}

func TestAFailureIsSavedShortened(t *testing.T) {
	h := Draw(testseed.Draw(t), 3)
	culprit := h.steps[41]
	failure := Outcome{
		Violations: []Violation{{Law: lawOfHolds, Symptom: "late", Detail: "c1 to 101,\nkey 0a1b2c at 1.250"}},
		Transcript: []string{"two\nlines"},
	}
	e := &Explorer{Shortening: 100, Folder: t.TempDir(), Play: func(_ *testing.T, h History) Outcome {
		if slices.Contains(h.steps, culprit) {
			return failure
		}
		return Outcome{Violations: []Violation{{Symptom: "another"}}}
	}}
	e.keep(t, h, failure, failure.Violations[0])
	got := readHistory(t, filepath.Join(e.Folder, "late-"+h.name()+".txt"))
	want := History{Nodes: 3, Seed: h.Seed, steps: []step{culprit}, violates: []string{"law 3, late: c1 to 101"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the file has\n%s\nwant\n%s", got, want)
	}
}

func TestFeaturesMeetOnlyWhenClose(t *testing.T) {
	at := func(feature string, second int64) happening {
		return happening{feature, &period{time.Unix(second, 0), time.Unix(second+1, 0)}}
	}
	e := new(Explorer)
	e.count(Outcome{Met: meetings([]happening{at("erase", 10), at("kill", 12), at("merge", 60)})})
	_, strangers, _ := strings.Cut(e.Summary(), "\n  kill:")
	strangers, _, _ = strings.Cut(strangers, "\n")
	if strangers != " merge" {
		t.Errorf("kill has never met%s", strangers)
	}
}
