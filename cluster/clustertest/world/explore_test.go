package world

import (
	"go/build"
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
	h := Draw(testseed.Draw(t))
	if !slices.Equal(h.steps, Draw(h.Seed).steps) {
		t.Fatal("a seed does not repeat its steps")
	}
	h.settings = settings
	want := History{h.Seed, []string{slowProvider}, []step{h.steps[0], h.steps[41], h.steps[stepsInHistory-1]}}
	got := shorten(h, func(shorter History) bool {
		kept := where(want.steps, func(s step) bool { return slices.Contains(shorter.steps, s) })
		return len(kept) == len(want.steps) && slices.Contains(shorter.settings, slowProvider)
	})
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%d steps and the settings %q are left", len(got.steps), got.settings)
	}
}

func TestFeaturesMeetOnlyWhenClose(t *testing.T) {
	at := func(feature string, second int64) happening {
		return happening{feature, &period{time.Unix(second, 0), time.Unix(second+1, 0)}}
	}
	e := new(Explorer)
	e.count(Outcome{happenings: []happening{at("erase", 10), at("kill", 12), at("merge", 60)}})
	_, strangers, _ := strings.Cut(e.Summary(), "\n  kill:")
	strangers, _, _ = strings.Cut(strangers, "\n")
	if strangers != " merge" {
		t.Errorf("kill has never met%s", strangers)
	}
}
