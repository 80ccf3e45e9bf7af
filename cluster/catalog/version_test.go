package catalog

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// apply returns what a command does, or the error that it stops the group with.
func apply(c *Catalog, index uint64, kind uint8, text string) (out any, stopped error) {
	defer func() {
		if p := recover(); p != nil {
			stopped = p.(error)
		}
	}()
	return c.Apply(index, &command.Command{Kind: kind, Payload: []byte(text)}), nil
}

// TestReleasedCommands applies the logs that released programs wrote: every command takes effect, and the image is read back.
// The files are the commands of the meta group's log, each behind its index.
func TestReleasedCommands(t *testing.T) {
	for file, want := range map[string]string{
		"format-3.txt": "[open_one v3 2 0 0] [shop v30 9 5 2]",
		"format-4.txt": "[open_one v5 2 0 0] [shop v30 9 5 2]",
	} {
		log, err := os.ReadFile("testdata/" + file)
		if err != nil {
			t.Fatal(err)
		}
		c := New()
		for line := range strings.Lines(string(log)) {
			at, text, _ := strings.Cut(line, " ")
			index, err := strconv.ParseUint(at, 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			out, stopped := apply(c, index, KindCatalog, text)
			if err, refused := out.(error); refused || stopped != nil {
				t.Fatalf("%s, index %d: %v %v", file, index, err, stopped)
			}
		}
		back := New()
		if err := back.Restore(bytes.NewReader(written(t, c))); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, s := range back.Bases() {
			got = append(got, fmt.Sprintf("[%s v%d %d %d %d]", s.Name, s.Version, len(s.Attrs), len(s.Segments), len(s.Tables)))
		}
		if strings.Join(got, " ") != want || back.ClusterVersion() != 1 {
			t.Errorf("%s: %s in version %d of the cluster, want %s", file, got, back.ClusterVersion(), want)
		}
	}
}

// TestNewerCommandsStop: a command that this program knows in part only is neither carried out nor refused.
func TestNewerCommandsStop(t *testing.T) {
	const options = `"options":{"TimeZone":"UTC","Spread":1}`
	for name, c := range map[string]struct {
		kind       uint8
		text, want string
	}{
		"kind":         {7, `{"op":"create_base","name":"b",` + options + `}`, "kind 7"},
		"operation":    {KindCatalog, `{"op":"split_base","name":"b"}`, `"split_base"`},
		"field":        {KindCatalog, `{"op":"create_base","name":"b","quota":5,` + options + `}`, `"quota"`},
		"inner field":  {KindCatalog, `{"op":"create_base","name":"b","options":{"Spread":1,"Region":"eu"}}`, `"Region"`},
		"version":      {KindCatalog, `{"version":2,"op":"create_base","name":"b",` + options + `}`, "version 2"},
		"cluster":      {KindCatalog, `{"op":"raise_cluster","cluster":99}`, "version 99 of the cluster"},
		"another type": {KindCatalog, `{"op":"create_base","name":["b"],` + options + `}`, "array"},
	} {
		cat := New()
		out, stopped := apply(cat, 1, c.kind, c.text)
		if !errors.Is(stopped, command.ErrVersion) || !strings.Contains(stopped.Error(), c.want) || len(cat.Bases()) > 0 {
			t.Errorf("%s: it answered %v and stopped with %v", name, out, stopped)
		}
	}
}

// TestNewerImage: an image with something that this program does not know is not read.
func TestNewerImage(t *testing.T) {
	img := string(written(t, filled(t)))
	for name, newer := range map[string]string{
		"field":       strings.Replace(img, `{"next_base"`, `{"regions":[],"next_base"`, 1),
		"inner field": strings.Replace(img, `"Spread":`, `"Region":"eu","Spread":`, 1),
		"cluster":     strings.Replace(img, `{"next_base"`, `{"cluster":99,"next_base"`, 1),
		"rows":        strings.Replace(img, "MUSTROW1", "MUSTROW3", 1),
	} {
		if newer == img {
			t.Fatalf("%s: the image has no such place", name)
		}
		c := filled(t)
		if err := c.Restore(strings.NewReader(newer)); !errors.Is(err, command.ErrVersion) || len(c.Bases()) == 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDialectsNeedTheirVersion(t *testing.T) {
	change := &auth.Change{Put: &auth.Principal{Limits: auth.Limits{Dialect: "postgresql"}}}
	if got := (&Command{Principal: change}).NeedsVersion(); got != VersionOfDialects {
		t.Errorf("the token needs version %d, want %d", got, VersionOfDialects)
	}
}

func TestLocalTimesNeedTheirVersion(t *testing.T) {
	seg := &schema.Segment{Text: "TRY_CAST(at AS TEXT) STARTS WITH '2026'", LocalTimes: true}
	if got := (&Command{Op: OpPutSegment, Change: &SegmentChange{Segment: seg}}).NeedsVersion(); got != VersionOfLocalTimes {
		t.Errorf("the segment needs version %d, want %d", got, VersionOfLocalTimes)
	}
}

func TestConditionsOfEpochsNeedTheirVersion(t *testing.T) {
	for text, want := range map[string]uint64{
		"to_timestamp(n) > now()": VersionOfForms, "parse_date(s, 'milliseconds') IS NULL": VersionOfForms,
		"parse_date(s, 'DD.MM.YYYY') IS NULL": 1, "unit IN ('days', 'seconds')": 1,
	} {
		for _, seg := range []*schema.Segment{{Text: text}, {Parts: []schema.Part{{Text: text}}}} {
			if got := (&Command{Op: OpPutSegment, Change: &SegmentChange{Segment: seg}}).NeedsVersion(); got != want {
				t.Errorf("%s needs version %d, want %d", text, got, want)
			}
		}
	}
}

func TestOptionsOfTriggersAndNewValuesNeedTheirVersion(t *testing.T) {
	segment := func(text string, tables ...schema.TableID) *Command {
		return &Command{Op: OpPutSegment, Change: &SegmentChange{Segment: &schema.Segment{Text: text, Tables: tables}}}
	}
	trigger := func(d TriggerDefinition) *Command {
		return &Command{Op: OpPutTrigger, Trigger: &TriggerChange{Definition: &d}}
	}
	for want, commands := range map[uint64][]*Command{
		1: {trigger(TriggerDefinition{Fields: []string{"a"}}), {Op: OpPauseTrigger, Trigger: &TriggerChange{}}, segment("last(buy).a.b = 1"), segment("last(buy).a IN LIST l", 1)},
		VersionOfSources: {
			trigger(TriggerDefinition{URL: "kafka://b:1/t"}),
			{Op: OpExtend, Schema: &schema.Schema{Events: []schema.EventType{{HasID: true, IDProp: schema.FirstPropID, IDAdded: true}}}},
			{Op: OpExtend, Schema: &schema.Schema{Events: []schema.EventType{{HasID: true}}}},
		},
		VersionOfTriggerOptions: {
			trigger(TriggerDefinition{Select: &SelectList{}}), trigger(TriggerDefinition{Headers: map[string]string{"A": "b"}}),
			{Op: OpPauseTrigger, Trigger: &TriggerChange{Reason: "why"}}, {Op: OpRotateSecret, Trigger: &TriggerChange{Rotation: &Rotation{}}},
			trigger(TriggerDefinition{Guards: &guardrules.Rules{Once: true}}), {Op: OpResumeTrigger, Trigger: &TriggerChange{At: 1}},
			{Op: OpAdvanceTrigger, Trigger: &TriggerChange{Progress: &Progress{Park: []Transition{{Cause: transition.Write}}}}},
			segment("DID buy PER sku"), segment("sum(buy.n * 2) > 1"), segment("mode(buy.n, 2) = 1"), segment("tags HAS word"),
			segment("values(buy.sku) HAS 'a'"), segment("last(buy).product.kind = 'a'", 1),
			segment("mod(n, 2) = 0"), segment("CAST(s AS FLOAT) > 1"), segment("day < Current_Date"),
		},
	} {
		for _, c := range commands {
			if got := c.NeedsVersion(); got != want {
				t.Errorf("%s needs version %d, want %d", c.Encode(), got, want)
			}
		}
	}
}

func TestCurrenciesNeedTheirVersion(t *testing.T) {
	form := schema.Form{Currencies: "$"}
	for _, sch := range []*schema.Schema{
		{Attrs: []schema.Attribute{{Form: form}}},
		{Events: []schema.EventType{{HasID: true, Props: []schema.Property{{Form: form}}}}},
	} {
		if got := (&Command{Op: OpExtend, Schema: sch}).NeedsVersion(); got != VersionOfCurrencies {
			t.Errorf("%+v needs version %d", sch, got)
		}
	}
}

func TestBatchLabelsNeedTheirVersion(t *testing.T) {
	sch := &schema.Schema{Events: []schema.EventType{{Props: []schema.Property{{Form: schema.Form{BatchLabel: true}}}}}}
	if got := (&Command{Op: OpExtend, Schema: sch}).NeedsVersion(); got != VersionOfBatchLabels {
		t.Errorf("a batch label needs version %d", got)
	}
}

func TestFolderColumnsNeedTheirVersion(t *testing.T) {
	form := schema.Form{FromFolder: true}
	for _, sch := range []*schema.Schema{
		{Attrs: []schema.Attribute{{Form: form}}},
		{Events: []schema.EventType{{Props: []schema.Property{{Form: form}}}}},
		{Tables: []schema.Table{{Columns: []schema.Column{{Form: form}}}}},
	} {
		if got := (&Command{Op: OpExtend, Schema: sch}).NeedsVersion(); got != VersionOfFolderColumns {
			t.Errorf("%+v needs version %d", sch, got)
		}
	}
}

func TestDeclaredLabelsNeedTheirVersion(t *testing.T) {
	for _, declared := range []schema.CopyDefaults{{BatchLabels: []string{"run"}}, {Sources: []string{"store"}}} {
		sch := &schema.Schema{Events: []schema.EventType{{Copy: declared}}}
		if got := (&Command{Op: OpExtend, Schema: sch}).NeedsVersion(); got != VersionOfDeclaredLabels {
			t.Errorf("%+v needs version %d", declared, got)
		}
	}
}

func TestUncopiedOptOutsNeedTheirVersion(t *testing.T) {
	d := &SourceDefinition{Options: map[string]string{OptionCopyOptOuts: "false"}, Attributes: []string{"opt_in"}}
	if got := (&Command{Op: OpPutSource, Source: &SourceChange{Definition: d}}).NeedsVersion(); got != VersionOfUncopiedOptOuts {
		t.Errorf("the source needs version %d", got)
	}
}
