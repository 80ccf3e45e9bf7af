package scenario_test

import (
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

func TestCampaignMakesNobodyActive(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("TRACK sent FOR 'c1' (subject = 'x', size = 3); CREATE LIVE SEGMENT dormant AS DID NOT ANY EVENT WITHIN 30d")
	f.do("CREATE LIVE SEGMENT odd AS DID ANY EVENT[subject = 'x'] OR sum(ANY EVENT.size) > 0; CREATE TRIGGER t ON SEGMENT dormant" + f.to)
	f.answers("COUNT IN SEGMENT dormant", "199")
	f.do("CREATE CAMPAIGN c FOR n < 3 WITH (channel = mail)")
	f.warns("SEND CAMPAIGN c", "[]")
	f.becomes("done")
	f.arrived(3)
	f.pass(time.Hour)
	f.answers("COUNT IN SEGMENT dormant AND NOT IN SEGMENT odd", "200")
	f.do("TRACK open FOR 'c2'")
	f.gets(1, "c2:left")

	f.do("CREATE CAMPAIGN d FOR FALSE WITH (channel = mail, record = letter)")
	f.do("SEND CAMPAIGN d; TRACK letter FOR 'c3'")
	f.answers("COUNT DID ANY EVENT", "1")
}

func TestAnyEventWithoutOtherTypes(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("TRACK campaign_plan FOR 'old' (campaign = 'c', size = 1)")
	for range 2 {
		for _, condition := range []string{
			"DID ANY EVENT[campaign = 'c']", "sum(ANY EVENT.size) > 0", "last(ANY EVENT).campaign = 'c'", "mode(ANY EVENT.campaign) = 'c'",
			"DID ANY EVENT PER campaign", "distinct(ANY EVENT.campaign) > 0", "DID SEQUENCE (ANY EVENT THEN ANY EVENT)", "count(ANY EVENT) > count(campaign_plan)",
		} {
			f.do("CREATE OR REPLACE LIVE SEGMENT s AS " + condition)
			if got := f.do("COUNT IN SEGMENT s OR " + condition); got != f.do("COUNT FALSE") {
				t.Errorf("%s counts %s", condition, got)
			}
		}
		f.do("TRACK visit FOR 'old'")
	}
}

// The trigger t is on adult, which is NEVER DID ANY EVENT and empty: a has an event of campaign_plan, and b a visit.
func TestAnyEventChangesSilentlyAtTheUpgrade(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.upgrade("10-any-event")
	f.restart()
	f.answers("COUNT IN SEGMENT adult AND NEVER DID ANY EVENT", "1")
	f.do("TRACK visit FOR 'a'")
	f.gets(1, "a:left")
}

// The trigger t is on adult, which is NEVER DID ANY EVENT and empty: SendGrid has reported a delivery to a, and an opening by b.
func TestDeliveriesBecomePassiveAtTheUpgrade(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.upgrade("10-deliveries")
	f.restart()
	f.answers("COUNT IN SEGMENT adult AND NEVER DID ANY EVENT", "1")
	f.do("TRACK mail FOR 'a' (kind = 'clicked')")
	f.gets(1, "a:left")
}
