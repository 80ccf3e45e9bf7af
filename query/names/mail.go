package names

import (
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// The event types of campaigns.
const (
	PlanEvent    = "campaign_plan" // the recipients of SEND CAMPAIGN
	OwnPlanEvent = "planned"       // those of campaigns that users plan with TRACK
	MailEvent    = "sent"          // the mails, unless the option record names another type
)

// The properties by which the server says what a recorded mail was.
const (
	MailTrigger  = "trigger"
	MailCampaign = "campaign"
	MailStep     = "step"
	MailVariant  = "variant"
	MailChannel  = "channel"
)

// IsOfCampaigns says whether a type has the plans or the mails that campaigns record by default, the only ones that ANY EVENT has
// left out up to data format 18. In a base that has never sent a campaign, a type called sent is the user's own.
func IsOfCampaigns(ev *schema.EventType, sch *schema.Schema) bool {
	if ev.Name != MailEvent {
		return ev.Name == PlanEvent
	}
	_, hasPlans := sch.Event(PlanEvent)
	return hasPlans && strings.EqualFold(ev.Meaning.Role, string(schema.RoleSent))
}
