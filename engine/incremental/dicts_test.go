package incremental_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// pages gives a contact one event for each page.
func pages(event schema.EventID, id string, urls ...string) change.Part {
	track := &change.Track{Event: event, Props: []change.Column{{ID: 16, Type: text}}}
	for _, url := range urls {
		track.IDs.AppendString(id)
		track.Times = append(track.Times, start)
		track.Props[0].Texts.AppendString(url)
	}
	return track
}

func numbered(prefix string) (urls []string) {
	for i := range 300 {
		urls = append(urls, fmt.Sprint(prefix, i))
	}
	return urls
}

// TestDictionariesAreReplaced: the tracker keeps codes and dictionaries, which a shard replaces when it shares or sweeps them.
func TestDictionariesAreReplaced(t *testing.T) {
	sch := schema.New(1, "shop", schema.BaseOptions{Spread: 1})
	props := []schema.Property{{ID: 16, Name: "url", Type: text}}
	sch.Events = []schema.EventType{{ID: 1, Name: "view", Props: props}, {ID: 2, Name: "click", Props: props}}
	sch.NextEvent, sch.NextProp = 3, 17
	alloc := slab.New()
	shard := engine.NewShard(alloc)
	defer shard.Close()
	if _, err := shard.Apply(&change.Change{Parts: []change.Part{&change.Schema{To: sch}}}, start); err != nil {
		t.Fatal(err)
	}
	var got moves
	tracker := incremental.NewTracker(alloc, shard.OwnView(), rulesOf(t, sch, "DID click[url CONTAINS 'cart'] AT LEAST 2 TIMES WITHIN 2h"), start, &got)
	defer tracker.Close()
	shard.Observe(tracker)
	for _, step := range []struct {
		what  string
		write change.Part
		want  string
	}{
		{"views fill the dictionary that will be shared", pages(1, "x", numbered("/view/")...), ""},
		{"a contact", pages(2, "a", "/home"), ""},
		{"a first match, under a code of the type's own dictionary", pages(2, "a", "/cart"), ""},
		{"clicks move into the shared dictionary", pages(2, "y", numbered("/click/")...), ""},
		{"a text that has the code which the match had", pages(2, "a", "/view/1"), ""},
		{"the second match", pages(2, "a", "/cart"), "a+1"},
		{"a contact is deleted", &change.Delete{IDs: ids("x")}, ""},
		{"its events are removed", &change.Maintain{}, ""},
		{"its texts are erased", &change.Forget{}, ""},
		{"texts that only the new dictionary has", pages(2, "y", "/cart/1", "/cart/2"), "y+1"},
	} {
		got = nil
		if _, err := shard.Apply(&change.Change{Parts: []change.Part{step.write}}, start); err != nil {
			t.Fatal(step.what, err)
		}
		if strings.Join(got, " ") != step.want {
			t.Errorf("%s: %s, want [%s]", step.what, got, step.want)
		}
	}
	if events := shard.OwnView().Events; events.Texts(1, 16) != events.Texts(2, 16) {
		t.Error("the types do not share their dictionary")
	}
}
