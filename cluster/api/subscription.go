package api

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// wordsAtOnce bounds the rows that UNSUBSCRIBE and SUBSCRIBE hold in memory.
const wordsAtOnce = 1 << 17

// subscription runs UNSUBSCRIBE and SUBSCRIBE. Its answer has no address, since the caller may not be allowed to see one.
func (x *execution) subscription(ctx context.Context, stmt *ast.Subscription) error {
	if stmt.File != nil {
		return diag.New(diag.Invalid, stmt.File.At, "the server reads no files").
			WithHint("run the statement in the shell or with muster query, or send the addresses: ADDRESS 'a', 'b', …")
	}
	sch, err := x.schema()
	if err != nil {
		return err
	}
	s, err := write.Subscription(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	// The words so far decide the time of this one.
	if err := x.node.SyncCatalog(ctx); err != nil {
		return err
	}
	table := sch.Refusals(s.Channel.Name)
	batch := &wordBatch{
		word: tables.Word{Refused: !stmt.Subscribe, Reason: s.Reason, Time: s.Time}, isLatest: stmt.Time == nil,
		stored: x.node.Tables(sch).Table(table),
	}
	switch {
	case stmt.Contact != nil:
		err = x.addAddressOfContact(ctx, batch, stmt, s, sch)
	case stmt.Where != nil:
		err = x.addAddressesWhere(ctx, batch, stmt.Where, s.Channel, sch)
	default:
		err = x.addWrittenAddresses(batch, s, sch)
	}
	if err != nil {
		return err
	}
	slices.Sort(batch.keys)
	keys := slices.Compact(batch.keys)
	for some := range slices.Chunk(keys, wordsAtOnce) {
		if _, err := x.node.ChangeRows(ctx, sch.Base, table, batch.change(some)); err != nil {
			return err
		}
	}
	return x.to.Message(batch.answer(stmt, s.Channel.Name, len(keys)))
}

// wordBatch is one word about many addresses.
type wordBatch struct {
	word     tables.Word
	isLatest bool // it has no time of its own, and comes after all stored words whatever the clocks say
	stored   *tables.Table

	keys      []int64
	blank     int // contacts or texts without an address
	overruled int // addresses whose stored word says the opposite, and stays
}

func (b *wordBatch) add(address string) {
	if key, ok := scalar.AddressKey(address); ok {
		b.keys = append(b.keys, key)
	} else {
		b.blank++
	}
}

func (b *wordBatch) change(keys []int64) *tables.Change {
	ch := &tables.Change{}
	for _, key := range keys {
		word := b.word
		old, known := b.stored.WordOfKey(key)
		switch {
		case !known, old.Refused == word.Refused, word.Supersedes(old):
		case b.isLatest:
			word.Time = old.Time + 1
		default:
			b.overruled++
		}
		ch.Rows = append(ch.Rows, word.Row(key))
	}
	return ch
}

func (b *wordBatch) answer(stmt *ast.Subscription, channel string, addresses int) string {
	verb, preposition := stmt.Words()
	noun := "addresses"
	if addresses-b.overruled == 1 {
		noun = "address"
	}
	answer := fmt.Sprintf("%d %s %s %s", addresses-b.overruled, noun, strings.ToLower(verb+"d "+preposition), channel)
	if b.overruled > 0 {
		answer += fmt.Sprintf("; %d left as before, because of a later word", b.overruled)
	}
	if b.blank > 0 {
		answer += fmt.Sprintf("; %d without an address", b.blank)
	}
	return answer
}

// addWrittenAddresses reads each address as the channel's attribute would: an INT has lost the + and the zeros before a telephone number.
func (x *execution) addWrittenAddresses(batch *wordBatch, s *write.BoundSubscription, sch *schema.Schema) error {
	opt := x.bindOptions(sch)
	opt.Params = nil
	stored, err := bind.Fields([]ast.Item{{X: &ast.Name{Parts: []ast.Ident{{Name: s.Channel.Address, Quoted: true}}}}}, sch, opt)
	if err != nil {
		return err
	}
	areNumbers := stored.Items[0].X.Type().Kind == schema.KindInt
	var unfit uint64
	for _, address := range s.Addresses {
		if trimmed := strings.TrimSpace(address); areNumbers && trimmed != "" {
			if n, err := strconv.ParseInt(trimmed, 10, 64); err == nil {
				address = strconv.FormatInt(n, 10)
			} else {
				unfit++
			}
		}
		batch.add(address)
	}
	if unfit > 0 {
		x.warnOf(fmt.Sprintf("the addresses of the channel are whole numbers, so %s can match no contact; write only the digits", phrase.Counted(unfit, "text")))
	}
	return nil
}

func (x *execution) addAddressOfContact(ctx context.Context, batch *wordBatch, stmt *ast.Subscription, s *write.BoundSubscription, sch *schema.Schema) error {
	id, err := describe.CurrentContact(ctx, x.node, sch, s.Contact, stmt.Contact.Span())
	if err != nil {
		return err
	}
	address, consents, err := describe.AddressAndConsent(ctx, x.node, sch, s.Channel, id)
	if err != nil {
		return err
	}
	if address == "" {
		return diag.New(diag.Invalid, stmt.Contact.Span(), "the contact has no %s, and a refusal belongs to an address", phrase.Name(s.Channel.Address)).
			WithHint("name the address instead: ADDRESS 'address'")
	}
	p := x.policy(sch)
	if stmt.Subscribe && !consents && p.Roles.Has(auth.Read) && !p.Mask.Segment(s.Channel.ID) {
		x.warnOf("the contact is still not reachable, because the channel's consent does not hold: " + s.Channel.Text)
	}
	batch.add(address)
	return nil
}

func (x *execution) addAddressesWhere(ctx context.Context, batch *wordBatch, where ast.Expr, ch *schema.Segment, sch *schema.Schema) error {
	opt := x.bindOptions(sch)
	where, err := bind.Inline(where, sch, opt)
	if err != nil {
		return err
	}
	opt.Params = nil
	q, err := x.plan(&ast.Select{Items: []ast.Item{{X: bind.ChannelAddress(ch)}}, From: ast.Ident{Name: bind.ContactsTable}, Where: where}, sch, opt)
	if err != nil {
		return err
	}
	return x.node.Select(ctx, q, sch, func(rec arrow.Record) error {
		addresses := rec.Column(0).(*array.String)
		for i := range addresses.Len() {
			batch.add(addresses.Value(i))
		}
		return nil
	})
}
