package load

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// cutInBlock runs a COPY of which only one sender's share of the first block arrives. The shop takes no later block.
func (s *shop) cutInBlock(text string) {
	s.t.Helper()
	var first sync.Once
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		if !r.URL.Query().Has("load") {
			handler.ServeHTTP(w, r)
			return
		}
		first.Do(func() {
			handler.ServeHTTP(httptest.NewRecorder(), r)
			s.dead.Store(true)
		})
		http.Error(w, "gone", http.StatusBadGateway)
	})
	s.says(text, "error:")
	s.dead.Store(false)
}

// moveTo freezes the base, and restores it into another shop or in its own place.
func (s *shop) moveTo(other *shop, spread int) error {
	s.t.Helper()
	s.ask("ALTER BASE shop WITH (frozen = true)")
	store := s.t.TempDir()
	if _, err := s.node.BackupWith(s.t.Context(), node.StoreBackup{Location: store, Base: "shop"}); err != nil {
		s.t.Fatal(err)
	}
	_, err := other.node.RestoreOnline(s.t.Context(), node.OnlineRestore{Location: store, Base: "shop", Spread: spread, Replace: true})
	return err
}

func TestCutOffCopyGoesOnAfterARestore(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const contacts = 200
	// Each contact gets the code of the next, so a block that is half in has changed whom its rows name.
	var rotation strings.Builder
	for i := range contacts {
		fmt.Fprintf(&rotation, "k%d,k%d,%[1]d\n", i, (i+1)%contacts)
	}
	const rightEvents = "count(buy) = 1 AND sum(buy.n) = number"
	for name, c := range map[string]struct{ statement, file, isRight string }{
		"compared":    {copyBuy, head + numbered("c%d,2025-01-01,%[1]d\n", contacts), rightEvents},
		"positional":  {copyBuy + " (*, time = now())", "contact,n\n" + numbered("c%d,%[1]d\n", contacts), rightEvents},
		"events BY":   {copyBuy + " (*, contact BY code = who)", "who,time,n\n" + numbered("k%d,2025-01-01,%[1]d\n", contacts), rightEvents},
		"contacts BY": {"COPY contacts FROM '@/o.csv' (id BY code = was, code = becomes, n = n)", "was,becomes,n\n" + rotation.String(), "n = number"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, "DROP BASE shop", "CREATE BASE shop WITH (spread = 4)", createBuy, "CREATE ATTRIBUTE n INT")
			s.file("contacts.csv", "id,code,number\n"+numbered("c%d,k%[1]d,%[1]d\n", contacts))
			s.says("COPY contacts FROM '@/contacts.csv'")
			s.ask("CREATE LIVE SEGMENT loaded AS DID buy OR n IS NOT NULL")
			s.file("o.csv", c.file)
			s.cutInBlock(c.statement)
			s.is(fmt.Sprintf("SELECT count(*) BETWEEN 1 AND %d FROM contacts WHERE %s", contacts-1, c.isRight), "true")

			if err := s.moveTo(s, 16); err == nil || !strings.Contains(err.Error(), "a COPY that began") {
				t.Errorf("another spread: %v", err)
			}
			// In its own place the load gets another producer, and on another server it keeps that.
			other := newShop(t, "DROP BASE shop", "CREATE BASE neighbour")
			other.dir = s.dir
			for _, to := range []*shop{s, other} {
				if err := s.moveTo(to, 4); err != nil {
					t.Fatal(err)
				}
			}
			const released = "COUNT ENTERED SEGMENT loaded WITHIN 1h"
			other.is(released, "0")
			other.says(c.statement)
			other.is("COUNT "+c.isRight, fmt.Sprint(contacts))
			other.is(released, fmt.Sprint(contacts))
		})
	}
}

func TestAbandonedCopyDoublesNothingUnderAnotherSpread(t *testing.T) {
	t.Parallel()
	const declaredNew = copyBuy + " WITH (rows = 'new')"
	abandon := func(statement string) *shop {
		s := newShop(t, "DROP BASE shop", "CREATE BASE shop WITH (spread = 4)", createBuy)
		s.file("o.csv", head+numbered("c%d,2025-01-01,%[1]d\n", 200))
		s.cutInBlock(statement)
		s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) { handler.ServeHTTP(w, r) })
		s.later.Store((48 * time.Hour).Milliseconds())
		// The way back to the first spread does not bring back what its groups knew.
		if err := errors.Join(s.moveTo(s, 16), s.moveTo(s, 4)); err != nil {
			t.Fatal(err)
		}
		return s
	}

	s := abandon(copyBuy)
	s.says(copyBuy)
	s.is("COUNT count(buy) = 1", "200")

	s = abandon(declaredNew)
	for range 2 {
		s.says(declaredNew, "error:", "another spread", "AGAIN")
	}
	s.is("COUNT count(buy) > 1", "0")
	s.ask("DELETE FROM buy WHERE n >= 0")
	s.says(copyBuy + " AGAIN")
	s.is("COUNT count(buy) = 1", "200")

	// The next export under the same name is another load, once that is said.
	s = abandon(declaredNew)
	s.file("o.csv", head+numbered("c%d,2025-01-02,%[1]d\n", 200))
	s.says(declaredNew, "error:", "the file has changed since")
	s.says(copyBuy + " WITH (rows = 'new', accept = 'repeated_rows')")
	s.is("SELECT count(*) FROM buy WHERE time >= '2025-01-02'", "200")
}

func TestARestoreAtTheStartOfACopyBringsNobodyBack(t *testing.T) {
	t.Parallel()
	for name, answerHorizon := range map[string]func(*shop, http.ResponseWriter, func()){
		"the old base refuses": func(_ *shop, w http.ResponseWriter, _ func()) {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"error":{"code":"NAME","message":"the base was dropped"}}`)
		},
		"the old base answers": func(s *shop, _ http.ResponseWriter, serve func()) {
			serve()
			if err := s.moveTo(s, 4); err != nil {
				s.t.Error(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, fivePeople, createBuy, "MERGE CONTACT 'a' INTO 'b'")
			s.file("o.csv", head+"a,2025-01-01,1\n")
			var answered atomic.Bool
			s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
				if requestHas(r, `"kind":"horizon"`) && !answered.Swap(true) {
					answerHorizon(s, w, func() { handler.ServeHTTP(w, r) })
					return
				}
				handler.ServeHTTP(w, r)
			})
			s.says(copyBuy, "error:")
			s.says(copyBuy)
			s.is("SELECT contact FROM buy", "b")
		})
	}
}
