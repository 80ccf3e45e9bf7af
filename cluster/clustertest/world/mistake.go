package world

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Mistakes that look like refusals. Once they are corrected, the laws hold as if they had not been made.

// mistype enters a new customer at the till under somebody else's address, preferably a refused one, and corrects that later.
func (t turn) mistype() bool {
	p := t.person
	owner := pick(t.random, t.people)
	if refusal := pick(t.random, t.channels[0].refusalsOfOthers(p, time.Now())); refusal != nil {
		owner = refusal.person
	}
	if p.isCustomer() || p.signUp != nil || p.hasHad(owner.address()) {
		return false
	}
	p.firstMove = time.Now()
	p.addresses = append(p.addresses, owner.address())
	p.main.record = newRecord(p.address())
	p.main.record.choseAt = t.began // a later opt-in would lift an inherited refusal, and so hide it
	statement := fmt.Sprintf("UPSERT CONTACT '%s' SET email = '%s', %s = 'subscribed'", p.main.id, p.address(), t.consentColumn())
	t.run(statement, t.factsOfRecord(p.main, asAttribute, true)...)
	t.sleep(clockResolution + upTo(t.random, 3*time.Second))
	return t.move()
}

// wrongFile is a list of customers that was taken for a suppression list, until its repair is acknowledged.
type wrongFile struct {
	*period
	listed  []*person
	channel *channel
}

func (t turn) unsubscribeWrongFile() bool {
	if !t.declared.acknowledgedBy(time.Now()) {
		return false
	}
	file := &wrongFile{beginPeriod(), where(t.people, func(p *person) bool { return p == t.person || t.oneIn(2) }), t.anyChannel()}
	t.wrongFiles = append(t.wrongFiles, file)
	var addresses []string
	for _, p := range file.listed {
		addresses = append(addresses, "'"+p.address()+"'")
	}
	reason := fmt.Sprint("file ", t.newID())
	t.run(fmt.Sprintf("UNSUBSCRIBE ADDRESS %s FROM %s REASON '%s'", strings.Join(addresses, ", "), file.channel.name, reason))
	t.sleep(upTo(t.random, 5*time.Second))
	t.run(fmt.Sprintf("DELETE FROM channel_choices WHERE reason = '%s'", reason))
	file.end()
	return true
}

// meetsWrongFile says whether a mail was due while a wrong file had the person's address, or that of somebody whom they live with.
func (w *world) meetsWrongFile(d due) bool {
	housemates := where(w.people, d.person.livesWith)
	return slices.ContainsFunc(w.wrongFiles, func(file *wrongFile) bool {
		hasAddress := slices.ContainsFunc(file.listed, func(p *person) bool { return slices.ContainsFunc(housemates, p.livesWith) })
		return hasAddress && file.channel == d.mailing.channel && file.overlaps(d.from, d.to)
	})
}
