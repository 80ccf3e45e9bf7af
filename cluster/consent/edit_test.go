package consent

import (
	"testing"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

func emptyEdit() *edit {
	return &edit{stored: tables.New(schema.NewRefusals(1, "mail", 0).Columns, 0), changed: map[int64]tables.Choices{}, clock: 100}
}

func (e *edit) refuses(r scalar.Recipient) bool { return len(e.standing(r).Refusals()) > 0 }

// After a restore the contact consents again, or is gone, and the shard takes a message of any age.
func TestOnlyALaterMessageLiftsAWithdrawalAfterARestore(t *testing.T) {
	ann := scalar.RecipientOf("ann", "ann@example.com")
	for _, restored := range []contact{{ann, yes}, {}} {
		for sent, stands := range map[int64]bool{40: true, 60: false} {
			e := emptyEdit()
			e.record(tables.Choice{Kind: tables.Withdrawal, Reason: tables.ReasonWithdrawn, Person: ann.Person, Time: 50}, ann)
			e.messageTime = sent
			new(consentWrite).follow(e, restored, contact{ann, yes}, true)
			if e.refuses(ann) != stands {
				t.Errorf("%+v after a yes of %d: the withdrawal of 50 stands: %t", restored, sent, !stands)
			}
		}
	}
}

func TestASubscriptionLiftsNothingOfAFormerHousemate(t *testing.T) {
	e := emptyEdit()
	ann := scalar.RecipientOf("ann", "ann@example.com")
	refusal := tables.Choice{Kind: tables.Unsubscribe, Person: ann.Person, Time: 10}
	e.record(refusal, ann)
	// Ann's refusal of a shared address stays with Bob, who then has her first address for a while.
	e.record(refusal, scalar.RecipientOf("bob", "shared@example.com"))
	e.readdress(scalar.RecipientOf("bob", "ann@example.com"))
	bob := scalar.RecipientOf("bob", "bob@example.com")
	e.addReport(&Report{Choice: tables.Choice{Kind: tables.Subscribe, Time: 20}, At: bob.Address, Contact: "bob"}, nil)
	if e.refuses(bob) {
		t.Error("Bob still refuses")
	}
	if !e.refuses(scalar.RecipientOf("stranger", "ann@example.com")) {
		t.Error("Ann's address is mailed again")
	}
}

func TestOnlyASubscriptionByNameReachesAFormerAddress(t *testing.T) {
	for subscriber, stands := range map[string]bool{"": true, "bob": true, "ann": false} {
		e := emptyEdit()
		before := scalar.RecipientOf("ann", "ann@example.com")
		e.record(tables.Choice{Kind: tables.Unsubscribe, Person: before.Person, Time: 10}, before)
		ann := scalar.RecipientOf("ann", "bob@example.com")
		e.readdress(ann)
		report := &Report{Choice: tables.Choice{Kind: tables.Subscribe, Time: 20}, At: ann.Address, Contact: subscriber}
		e.addReport(report, []contact{{ann, yes}})
		if e.refuses(ann) {
			t.Errorf("after the subscription of %q, Ann still refuses", subscriber)
		}
		if e.refuses(scalar.RecipientOf("stranger", "ann@example.com")) != stands {
			t.Errorf("after the subscription of %q, the refusal of Ann's former address stands: %t", subscriber, !stands)
		}
	}
}
