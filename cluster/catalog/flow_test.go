package catalog

import (
	"testing"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
)

// A node of 0.3.0 would send the step on the trigger's channel.
func TestTheChannelOfAStepWaitsForTheUpgrade(t *testing.T) {
	for channels, want := range map[*[]string]uint64{{}: 0, {"sms"}: VersionOfSafeDefaults} {
		d := &TriggerDefinition{Guards: &guardrules.Rules{Steps: []int64{1}, StepChannels: *channels}}
		if got := (&Command{Op: OpPutTrigger, Trigger: &TriggerChange{Definition: d}}).NeedsVersion(); got != want {
			t.Errorf("with the channels %q the command needs version %d; want %d", *channels, got, want)
		}
	}
}

func TestAFlowHasTheLowestRateOfItsChannels(t *testing.T) {
	perMinute := func(n int) guardrules.Quota { return guardrules.Quota{Count: n, Per: 60_000} }
	channel := func(rate guardrules.Quota) *Channel {
		return &Channel{TriggerDefinition: TriggerDefinition{Guards: &guardrules.Rules{Rate: rate}}}
	}
	var none guardrules.Quota
	for _, c := range []struct{ own, mail, sms, want guardrules.Quota }{
		{none, perMinute(100), perMinute(10), perMinute(10)},
		{none, perMinute(100), guardrules.Quota{Count: 10, Per: 1000}, perMinute(100)},
		{none, none, perMinute(10), perMinute(10)},
		{none, perMinute(100), none, perMinute(100)},
		{perMinute(500), perMinute(100), perMinute(10), perMinute(500)},
	} {
		written := &TriggerDefinition{Guards: &guardrules.Rules{Channel: "mail", Rate: c.own, Steps: []int64{1}, StepChannels: []string{"sms"}}}
		if got := (Channels{"mail": channel(c.mail), "sms": channel(c.sms)}).Govern(written).Guards.Rate; got != c.want {
			t.Errorf("%+v: the rate is %v", c, got)
		}
	}
}
