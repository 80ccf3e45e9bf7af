package source_test

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
)

// contactsOf routes one batch of messages, and finishes its merges.
func (f *fixture) contactsOf(senders ...source.Sender) []string {
	f.Helper()
	who, err := f.writer.Identify(f.Context(), f.source(), senders)
	f.must(err)
	f.must(f.writer.Settle(f.Context(), f.source(), who.Unsure))
	return who.Contacts
}

func TestASharedDeviceMergesNoUsers(t *testing.T) {
	const device = catalog.VisitorPrefix + "d"
	f := start(t, "CREATE SOURCE s TRACKING", "TRACK visit FOR '"+device+"'", "TRACK visit FOR 'bob'")
	message := func(user string, at int64) source.Sender {
		return source.Sender{User: user, Visitor: device, Time: at, Earliest: at}
	}
	f.contactsOf(message("anna", early))
	f.contactsOf(message("bob", late))
	f.contactsOf(message("anna", early)) // a retry must not take the device back
	if got := f.contactsOf(message("", late-1), message("", late+1)); !slices.Equal(got, []string{"anna", "bob"}) {
		t.Errorf("the messages before and after the second login go to %q", got)
	}
	f.want("SELECT id, count(visit) FROM contacts ORDER BY id", "anna 1", "bob 1")
}
