package api

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// pagedBase has six people and a duplicate of each, whose address is the person's second one.
var pagedBase = []string{
	"CREATE BASE shop WITH (spread = 1)",
	"CREATE ATTRIBUTE email TEXT", "CREATE ATTRIBUTE second TEXT", "CREATE ATTRIBUTE ok BOOL", "CREATE ATTRIBUTE other BOOL",
	"INSERT INTO contacts (id, email, second, ok, other) SELECT concat('p', i), concat('p', i, '@x.example'), concat('d', i, '@x.example'), i > 0, i > 3 FROM generate_series(1, 6) g (i)",
	"INSERT INTO contacts (id, email, second, ok, other) SELECT concat('d', i), concat('d', i, '@x.example'), lower(concat('D', i, '@x.example')), i > 0, i > -1 FROM generate_series(1, 6) g (i)",
	"CREATE CHANNEL mail ADDRESS email CONSENT (ok)",
}

const (
	unsubscribePeople = "UNSUBSCRIBE CONTACTS WHERE (id LIKE 'p%') FROM mail REASON 'wrong'"
	subscribePeople   = "SUBSCRIBE CONTACTS WHERE (id LIKE 'p%') TO mail"
	movePeople        = "UPDATE contacts SET email = second WHERE id LIKE 'p%'"
)

// pagedStatements has those that change the record of choices in one or more commands, each after the statements that give it work.
var pagedStatements = map[string][]string{
	"unsubscribe":            {unsubscribePeople},
	"subscribe":              {unsubscribePeople, subscribePeople},
	"undo an unsubscribe":    {unsubscribePeople, "DELETE FROM channel_choices WHERE reason = 'wrong' AND scope = 'contact'"},
	"undo a subscribe":       {unsubscribePeople, subscribePeople, movePeople, "DELETE FROM channel_choices WHERE kind = 'subscribe'"},
	"withdraw":               {movePeople, "UPDATE contacts SET ok = FALSE WHERE id LIKE 'p%'"},
	"consent again":          {movePeople, "UPDATE contacts SET ok = FALSE WHERE id LIKE 'p%'", "UPDATE contacts SET ok = TRUE WHERE id LIKE 'p%'"},
	"move":                   {unsubscribePeople, movePeople},
	"move back":              {unsubscribePeople, movePeople, "UPDATE contacts SET email = concat(id, '@x.example') WHERE id LIKE 'p%'"},
	"another address":        {unsubscribePeople, "ALTER CHANNEL mail ADDRESS second"},
	"another consent":        {movePeople, "UPDATE contacts SET ok = FALSE WHERE id LIKE 'p%'", "ALTER CHANNEL mail CONSENT (other)"},
	"a channel that returns": {unsubscribePeople, "DROP CHANNEL mail", "CREATE OR REPLACE CHANNEL mail ADDRESS second CONSENT (other)"},
	"all channels":           {"UNSUBSCRIBE CONTACTS WHERE (id LIKE 'p%')"},
	"carry over": {
		"CREATE CHANNEL news ADDRESS email CONSENT (other)", "UNSUBSCRIBE CONTACTS WHERE (id LIKE 'p%') FROM news", movePeople,
		"UNSUBSCRIBE REFUSALS OF CHANNEL news FROM mail",
	},
	"suppress": {movePeople, "DELETE CONTACT 'p1', 'p2', 'p3', 'p4', 'p5' NOW SUPPRESS (email)"},
	"unsuppress": {
		movePeople, "DELETE CONTACT 'p1', 'p2', 'p3' NOW SUPPRESS (email)",
		"UNSUPPRESS (email = 'd1@x.example', email = 'd2@x.example', email = 'd3@x.example')",
	},
}

var errInterrupted = errors.New("the node has crashed")

// TestPagedChoicesCanBeRepeatedAfterEachPage interrupts a statement before each of its commands in turn, repeats it, and compares with a
// run that was not interrupted.
func TestPagedChoicesCanBeRepeatedAfterEachPage(t *testing.T) {
	t.Parallel()
	for name, statements := range pagedStatements {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if !strings.HasPrefix(name, "undo") {
				testseed.SkipIfQuick(t)
			}
			n, s := reopen(t, nil, node.Config{})
			defer n.Close(context.Background())
			want, commands := runPaged(t, s, statements, -1)
			if commands == 0 {
				t.Fatal("the statement has no command")
			}
			for stored := range commands {
				if got, _ := runPaged(t, s, statements, stored); got != want {
					t.Fatalf("repeated after %d of %d commands, it leaves %q reachable, want %q", stored, commands, got, want)
				}
			}
		})
	}
}

// runPaged interrupts the last statement after so many commands, if it has more, and then repeats it.
func runPaged(t *testing.T, s *Session, statements []string, stored int) (reachable string, commands int) {
	t.Helper()
	last := statements[len(statements)-1]
	for _, text := range append(pagedBase[:len(pagedBase):len(pagedBase)], statements[:len(statements)-1]...) {
		mustAsk(t, s, "shop", text)
	}
	defer mustAsk(t, s, "", "DROP BASE shop")
	ctx := consent.WithSmallPages(t.Context(), consent.SmallPages{Size: 1, BeforeEach: func() error {
		if commands == stored {
			return errInterrupted
		}
		commands++
		return nil
	}})
	if _, err := s.Query(ctx, Request{Base: "shop", Text: last}, &answers{}); (err != nil) != (stored >= 0) {
		t.Fatalf("%s, interrupted after %d commands: %v", last, stored, err)
	} else if err != nil {
		mustAsk(t, s, "shop", last)
	}
	return mustAsk(t, s, "shop", "SELECT id FROM contacts WHERE REACHABLE BY mail ORDER BY id"), commands
}
