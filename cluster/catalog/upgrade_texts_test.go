package catalog

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

const (
	olderText    = "least(a, 1)"
	upgradedText = "CASE WHEN a IS NOT NULL THEN least(a, 1) END"
)

func olderSegment() schema.Segment {
	return schema.Segment{ID: 1, Name: "s", Text: olderText, Parts: []schema.Part{{Name: "p", Text: olderText}}}
}

func olderTrigger() TriggerDefinition {
	return TriggerDefinition{
		Select:         &SelectList{Text: olderText + " AS f"},
		OnEvent:        &OnEvent{EventTrigger: bind.EventTrigger{After: olderText, Where: olderText}},
		StepConditions: []*SelectList{nil, {Text: olderText}},
		Campaign:       &OfCampaign{Mailed: olderText, Reacted: olderText},
	}
}

func olderCampaign() *Campaign {
	return &Campaign{CampaignDefinition: CampaignDefinition{Audience: olderText, Options: map[string]string{"at": olderText}}}
}

func olderSource() SourceDefinition {
	return SourceDefinition{Mapping: "(id = " + olderText + ")", Where: olderText, Options: map[string]string{"time": olderText}}
}

// checkTexts requires that all calls in a value are rewritten if it is of an older version, and else none.
func checkTexts(t *testing.T, value any, version uint64) {
	t.Helper()
	encoded, _ := json.Marshal(value)
	calls, rewritten := strings.Count(string(encoded), olderText), strings.Count(string(encoded), upgradedText)
	want := 0
	if version < VersionOfSafeDefaults {
		want = calls
	}
	if calls == 0 || rewritten != want {
		t.Errorf("version %d: %d of %d calls are rewritten in %s", version, rewritten, calls, encoded)
	}
}

func TestOlderCommandsKeepTheirMeaning(t *testing.T) {
	for _, in := range []*Command{
		{Op: OpPutSegment, Change: &SegmentChange{Segment: new(olderSegment())}},
		{Op: OpPutTrigger, Trigger: &TriggerChange{Definition: new(olderTrigger())}},
		{Op: OpPutSource, Source: &SourceChange{Definition: new(olderSource())}},
		{Op: OpKeepProtection, Protection: &Protection{Definition: new(olderSegment()), Reads: []schema.Segment{olderSegment()}}},
		{Op: OpChangeCampaign, Campaign: &CampaignChange{Next: olderCampaign(), Revised: []*TriggerChange{{Definition: new(olderTrigger())}}}},
	} {
		for _, version := range []uint64{VersionOfSafeDefaults - 1, VersionOfSafeDefaults} {
			c := New()
			c.st.Cluster = version
			read, err := c.read(&command.Command{Kind: KindCatalog, Payload: in.Encode()})
			if err != nil {
				t.Fatal(err)
			}
			checkTexts(t, read, version)
			if needsNewest := read.NeedsVersion() == VersionOfSafeDefaults; needsNewest != (version == VersionOfSafeDefaults) {
				t.Errorf("%s, read under version %d, needs version %d", in.Op, version, read.NeedsVersion())
			}
		}
	}
}

func TestOlderImagesKeepTheirMeaning(t *testing.T) {
	for _, version := range []uint64{1, VersionOfSafeDefaults - 1, VersionOfSafeDefaults} {
		c := New()
		c.st.Cluster = version
		sch := schema.New(1, "shop", schema.BaseOptions{})
		sch.Segments = []schema.Segment{olderSegment()}
		sch.Values = []schema.Segment{olderSegment()}
		sch.Channels = []schema.Segment{olderSegment()}
		c.addBase(sch)
		c.versionsOf(1).add(olderSegment())
		c.st.Triggers[1] = []*Trigger{{TriggerDefinition: olderTrigger()}}
		c.st.Campaigns = map[schema.BaseID][]*Campaign{1: {olderCampaign()}}
		c.st.Sources = map[schema.BaseID][]*Source{1: {{SourceDefinition: olderSource()}}}
		c.st.Protections.Pending = []Protection{{Definition: new(olderSegment())}}
		for range 2 { // the second time, the texts are rewritten already
			var encoded bytes.Buffer
			img, err := c.Snapshot()
			if err == nil {
				_, err = img.WriteTo(&encoded)
			}
			if err == nil {
				err = c.Restore(&encoded)
			}
			if err != nil {
				t.Fatal(err)
			}
			checkTexts(t, c.st, version)
		}
	}
}

func TestOlderCommandDropsARewrittenVersion(t *testing.T) {
	c := New()
	named := schema.Segment{ID: 1, Text: olderText}
	c.versionsOf(1).add(schema.Segment{ID: 1, Text: "a > 1"})
	c.versionsOf(1).add(schema.Segment{ID: 1, Text: upgradedText})
	err := c.dropVersions(&Command{Base: 1, Versions: &VersionsChange{Drop: map[schema.SegmentID][]string{1: {named.VersionID()}}}})
	if kept := c.EarlierVersions(1)[1]; err != nil || len(kept) != 1 || kept[0].Text != "a > 1" {
		t.Errorf("kept %v, %v", kept, err)
	}
}
