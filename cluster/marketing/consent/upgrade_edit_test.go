package consent

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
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
			new(consentWrite).follow(e, restored, contact{ann, yes}, true, true)
			if e.refuses(ann) != stands {
				t.Errorf("%+v after a yes of %d: the withdrawal of 50 stands: %t", restored, sent, !stands)
			}
		}
	}
}

func TestALateNoOverrulesAValueButNoLaterOptIn(t *testing.T) {
	ann := scalar.RecipientOf("ann", "ann@example.com")
	write := &consentWrite{channel: &channel{topic: "ok"}}
	for _, restored := range []contact{{ann, yes}, {}} {
		for optedIn, stands := range map[int64]bool{20: true, 30: true, 40: false} {
			e := emptyEdit()
			e.add(ann.Person, tables.Choice{Kind: tables.Consent, Person: ann.Person, Time: 50})
			e.messageTime = 30
			write.follow(e, restored, contact{ann, no}, true, true)
			e.record(tables.Choice{Kind: tables.OptIn, Person: ann.Person, Time: optedIn}, ann)
			if e.refuses(ann) != stands {
				t.Errorf("%+v after an opt-in of %d: the no of 30 stands: %t", restored, optedIn, !stands)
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

func TestAnIntentBringsNoSubscriptionToItsPerson(t *testing.T) {
	ann := scalar.RecipientOf("ann", "shared@example.com")
	e := emptyEdit()
	e.intendToLeave(ann.Person, scalar.AddressOf([]byte("former@example.com")))
	e.add(ann.Address.Key, tables.Choice{Kind: tables.Subscribe, Time: 50})
	e.link(ann)
	if row := e.choices(ann.Person).All; len(row) != 1 {
		t.Errorf("the person has more than the intent: %+v", row)
	}
}

// After a restore, such an intent would have an unchanged row lift the withdrawal.
func TestARowForANewContactIntendsNoConsentOfAStoredOne(t *testing.T) {
	ann := scalar.RecipientOf("ann", "ann@example.com")
	for _, onlyNew := range []bool{false, true} {
		e := emptyEdit()
		e.record(tables.Choice{Kind: tables.Withdrawal, Reason: tables.ReasonWithdrawn, Person: ann.Person, Time: 50}, ann)
		load := &consentWrite{isLoad: true}
		load.noteIntents(e, writtenRow{part: &change.Upsert{OnlyNew: onlyNew}}, contact{ann, no}, contact{ann, yes})
		if e.hasIntendedToConsent(ann.Person) == onlyNew {
			t.Errorf("with only_new = %t there is an intent: %[1]t", onlyNew)
		}
	}
}

func TestAnIntentPostdatesNoRefusalOfAProvider(t *testing.T) {
	ann := scalar.RecipientOf("ann", "ann@example.com")
	e := emptyEdit()
	e.clock = 1500
	e.intendToConsent(ann.Person)
	if got := e.asLatestInSecond(tables.Choice{Kind: tables.Unsubscribe, Time: 1000}, ann); got.Time != 1000 {
		t.Errorf("the refusal of 1000 has the time %d", got.Time)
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

// An address refuses exactly if somebody has refused there, or if somebody who has refused has it now.
func TestRandomMovesOfPeopleWhoRefuse(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	ids, addresses := []string{"ann", "bob", "cy"}, []string{"a@x", "b@x", "c@x", "d@x"}
	for range 50 {
		e := emptyEdit()
		addressOf := map[string]string{"ann": "a@x", "bob": "b@x", "cy": "c@x"}
		hasRefused := map[string]bool{} // ids and addresses
		for step := range int64(30) {
			id := ids[random.IntN(len(ids))]
			was := scalar.RecipientOf(id, addressOf[id])
			if random.IntN(8) == 0 {
				e.record(tables.Choice{Kind: tables.Unsubscribe, Person: was.Person, Time: random.Int64N(3)}, was)
				hasRefused[id] = true
				hasRefused[addressOf[id]] = true
			} else {
				if random.IntN(3) == 0 {
					cleared := scalar.RecipientOf(id, "")
					new(consentWrite).follow(e, contact{was, yes}, contact{cleared, yes}, false, false)
					was = cleared
				}
				addressOf[id] = addresses[random.IntN(len(addresses))]
				new(consentWrite).follow(e, contact{was, yes}, contact{scalar.RecipientOf(id, addressOf[id]), yes}, false, false)
			}
			for _, address := range addresses {
				want := hasRefused[address]
				for holder, held := range addressOf {
					want = want || held == address && hasRefused[holder]
				}
				if e.refuses(scalar.RecipientOf("stranger", address)) != want {
					t.Fatalf("step %d: %s refuses: %t, with %v and the refusals of %v", step, address, !want, addressOf, hasRefused)
				}
			}
		}
	}
}
