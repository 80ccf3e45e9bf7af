package world

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"time"
)

// The kinds of rollback.
const (
	rolledBack     = "roll-back"      // the base is replaced by its backup
	undropped      = "undrop"         // the base was dropped by mistake
	serverRestored = "restore-server" // all disks were lost
)

type storedBackup struct {
	fact
	store string
	id    string
}

// backupAnswer has what the world reads of the answers to backups and restores.
type backupAnswer struct {
	ID     string
	Resume []string
}

func backupRequest(path, body string) request {
	return request{path: path, body: body, header: map[string]string{"Content-Type": "application/json"}, shown: "POST " + path + " " + body}
}

func (b *storedBackup) restoreRequest(members string) request {
	return backupRequest("/v1/backups/restore", fmt.Sprintf(`{"from":%q,"backup":%q,"base":%q,%s}`, b.store, b.id, shopBase, members))
}

func readBackupAnswer(text string) (answer backupAnswer) {
	_ = json.Unmarshal([]byte(text), &answer) // a request that has failed has no answer, and is a violation already
	return answer
}

func (w *world) backUpTo(store string) *storedBackup {
	b := &storedBackup{store: filepath.Join(w.dir, store)}
	b.id = readBackupAnswer(w.must(backupRequest("/v1/backups", fmt.Sprintf(`{"to":%q}`, b.store)), &b.fact)).ID
	return b
}

func (t turn) backUp() bool {
	t.lastBackup = t.backUpTo("backups")
	return true
}

// haveBackup makes one if there is none, and lets it age.
func (t turn) haveBackup() {
	if t.lastBackup == nil {
		t.backUp()
		t.sleep(upTo(t.random, longestFault))
	}
}

func (t turn) rollBack() bool {
	t.restoreShop(rolledBack, t.replaceBase)
	return true
}

func (t turn) dropAndRestore() bool {
	t.restoreShop(undropped, func() []string {
		t.run("DROP BASE IF EXISTS " + shopBase)
		return t.replaceBase()
	})
	return true
}

func (t turn) replaceBase() (printed []string) {
	return readBackupAnswer(t.must(t.lastBackup.restoreRequest(`"replace":true`))).Resume
}

func (t turn) restoreServer() bool {
	t.restoreShop(serverRestored, func() []string {
		defer t.enter(t.busy[machines])()
		t.note("all nodes are replaced by the newest backup")
		t.outside(func() { t.deployment.Restore(t.lastBackup.store) })
		if t.has(hastyResume) {
			t.awaitFirstAnswer()
			return nil
		}
		// The manual asks for this: until then the new server does not write its erasures to the store.
		t.backUp()
		for _, store := range t.storesOfMoves {
			// The backup may be older than the move, and not know its store.
			_, _ = t.try(backupRequest("/v1/backups/forget", fmt.Sprintf(`{"store":%q}`, store)))
		}
		t.awaitReadiness()
		return nil
	})
	return true
}

func (w *world) awaitFirstAnswer() {
	for began := time.Now(); time.Since(began) < patience; w.sleep(5 * time.Millisecond) {
		if w.glance(statementIn(shopBase, "SHOW TRIGGERS")) != nil {
			return
		}
	}
}

// awaitReadiness waits for /readyz of all nodes.
func (w *world) awaitReadiness() {
	for node := range w.deployment.Nodes() {
		err := w.persist(fmt.Sprint("GET /readyz of node ", node), nil, func() (err error) {
			w.outside(func() { _, err = w.call(http.MethodGet, w.deployment.URL(node)+"/readyz", request{}) })
			return err
		})
		if err != nil {
			w.violate(requestFailed, nil, "node %d does not get ready: %s", node, err)
		}
	}
}

// restoreShop goes back to the last backup. The operator then runs the statements that the restore has printed, and starts
// again whatever the marketer wants to run.
func (t turn) restoreShop(kind string, restore func() (printed []string)) {
	t.haveBackup()
	defer t.enter(t.busy[marketer])()
	defer t.interrupt()()
	r := &rollback{period: *beginPeriod(), kind: kind, backup: t.lastBackup.deliveries[0]}
	t.rollbacks = append(t.rollbacks, r)
	printed := restore()
	r.end()
	t.reopenChannels(r.backup)
	for _, statement := range printed {
		t.tryRun(statement)
	}
	// A restore that is repeated after a lost answer finds the sources paused, and prints nothing for them.
	t.resumeSources()
	for _, m := range t.mailings() {
		if !m.seenDone.IsZero() && m.seenDone.Before(r.backup.began) {
			continue
		}
		m.seenDone = time.Time{}
		if !m.isPaused() && !slices.Contains(printed, "RESUME "+m.String()) {
			t.restart(m)
		}
	}
}

// restart repeats a campaign that a restore has lost. The provider skips the keys that it knows.
func (w *world) restart(m *mailing) {
	now := time.Now().Add(time.Nanosecond)
	hasItsTest := m.test == nil || w.knows(&m.test.started, now, now)
	if m.isCampaign() && !w.knows(&m.started, now, now) && hasItsTest {
		w.launch(m)
	}
	w.tryRun("RESUME " + m.String())
}

// reshard gives the base another spread by the manual's steps, which lose nothing.
func (t turn) reshard() bool {
	defer t.enter(t.busy[marketer])()
	defer t.interrupt()()
	t.setFrozen(true)
	frozen := t.backUpTo(fmt.Sprint("move", t.newID()))
	t.storesOfMoves = append(t.storesOfMoves, frozen.store)
	// The manual's steps name no backup. An id would ask for the writes since to be discarded.
	frozen.id = ""
	restore := frozen.restoreRequest(fmt.Sprintf(`"replace":true,"spread":%d`, pick(t.random, []int{1, 4})))
	answer, err := t.try(restore)
	// Either the spread was refused, or the answer was lost and everything is paused.
	if err != nil {
		t.setFrozen(false)
		t.resumeAll()
		return false
	}
	for _, statement := range readBackupAnswer(answer).Resume {
		t.tryRun(statement)
	}
	// That makes the request safe to repeat, as an operator would after a lost answer.
	if _, err := t.attempt(restore); err == nil {
		t.violate(repeatedReshard, nil, "the same request has replaced the base again")
	}
	return true
}

func (w *world) resumeSources() {
	for _, s := range sources {
		w.run("RESUME SOURCE " + s.name)
	}
}

func (w *world) resumeAll() {
	w.resumeSources()
	for _, m := range unfinished(w.mailings()) {
		if !m.isPaused() {
			w.tryRun("RESUME " + m.String())
		}
	}
}

// clone makes a new tenant with the shop as its template. That has other people under the same ids, and sends a campaign.
func (t turn) clone() bool {
	t.haveBackup()
	tenant := fmt.Sprint("clone", t.newID())
	if _, err := t.try(t.lastBackup.restoreRequest(fmt.Sprintf(`"as":%q`, tenant))); err != nil {
		return false // the answer was lost, and the name is taken
	}
	for _, statement := range []string{
		"DELETE FROM contacts WHERE TRUE",
		fmt.Sprintf("UPSERT CONTACT '%s' SET email = 'stranger@%s.example', %s = 'subscribed'", t.person.main.id, tenant, t.consentColumn()),
		"SEND CAMPAIGN " + draft,
	} {
		t.must(statementIn(tenant, statement))
	}
	t.sleep(time.Second)
	t.run("DROP BASE IF EXISTS " + tenant + " NOW")
	return true
}
