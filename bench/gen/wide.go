package gen

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/bench/draw"
)

// The wide base has the contacts of the other, and events with the texts of real tracking data: URLs, titles, user agents, and the
// ids of sessions, messages and orders. A contact has about 20 events, with a heavy tail. The cardinalities are a guess, not a sample.

// The event types of the wide base.
const (
	pageView = iota
	productViewed
	cartAdded
	emailSent
	emailOpened
	orderLine
)

// wideTypes has the name and the properties of each.
var wideTypes = [...]struct {
	name  string
	props []wideProp
}{
	pageView:      {"page_view", []wideProp{propURL, propReferrer, propTitle, propSession, propAgent}},
	productViewed: {"product_viewed", []wideProp{propURL, propSKU, propSession}},
	cartAdded:     {"cart_added", []wideProp{propSKU, propSession}},
	emailSent:     {"email_sent", []wideProp{propCampaign, propMessage}},
	emailOpened:   {"email_opened", []wideProp{propCampaign, propMessage, propAgent}},
	orderLine:     {"order_line", []wideProp{propOrder, propSKU, propAmount, propQuantity}},
}

// wideEvent is one event before it is written. Its properties are functions of these fields.
type wideEvent struct {
	contact int    // within the base
	ago     int64  // ms before the clock
	visit   uint64 // random; the same for the events of one session or message
	step    int    // within the visit
	product int
}

// wideProp is a property with the function that appends an event's value.
type wideProp struct {
	name, declared string
	typ            arrow.DataType
	append         func(array.Builder, *wideEvent)
}

func textProp(name string, text func(*wideEvent) string) wideProp {
	return wideProp{name, "TEXT", arrow.BinaryTypes.String, func(b array.Builder, e *wideEvent) { b.(*array.StringBuilder).Append(text(e)) }}
}

const (
	products  = 20_000
	campaigns = 500
)

var (
	zipfProduct  = sync.OnceValue(func() *draw.Zipf { return draw.NewZipf(products, 1) })
	departments  = []string{"shoes", "shirts", "bags", "coats", "toys", "garden", "kitchen", "beauty", "books", "audio"}
	productWords = []string{"red", "blue", "classic", "slim", "organic", "wool", "leather", "summer", "winter", "kids", "sport", "linen", "travel"}
	platforms    = []string{"Windows NT 10.0; Win64; x64", "Macintosh; Intel Mac OS X 10_15_7", "iPhone; CPU iPhone OS 18_1 like Mac OS X", "Linux; Android 14; K"}
)

func (e *wideEvent) department() string { return departments[e.product%len(departments)] }

func (e *wideEvent) productName(separator string) string {
	n := len(productWords)
	return strings.Join([]string{productWords[e.product%n], productWords[e.product/n%n], e.department(), strconv.Itoa(e.product)}, separator)
}

// uuid returns the id of the visit.
func (e *wideEvent) uuid() string {
	hi, lo := e.visit, rand.NewPCG(e.visit, 1).Uint64()
	return fmt.Sprintf("%08x-%04x-4%03x-%04x-%012x", hi>>32, hi>>16&0xffff, hi&0xfff, 0x8000|lo>>50, lo&(1<<48-1))
}

var (
	// Half of all visits begin with a link whose click id makes the URL unique.
	propURL = textProp("url", func(e *wideEvent) string {
		path := "https://shop.example/product/" + e.department() + "/" + e.productName("-")
		if e.step > 0 || e.visit&1 == 0 {
			return path
		}
		return fmt.Sprintf("%s?utm_source=news&utm_campaign=camp_%d&clid=%016x", path, e.visit>>8%campaigns, e.visit)
	})
	propReferrer = textProp("referrer", func(e *wideEvent) string {
		if e.step == 0 {
			return fmt.Sprintf("https://site%d.example/", e.visit>>20%2000)
		}
		return "https://shop.example/category/" + e.department()
	})
	propAgent = textProp("user_agent", func(e *wideEvent) string {
		return fmt.Sprintf("Mozilla/5.0 (%s) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/%d.0.0.0 Safari/537.36", platforms[e.contact%len(platforms)], 140-e.contact%31)
	})
	propTitle    = textProp("title", func(e *wideEvent) string { return e.productName(" ") + " | Example Shop" })
	propSession  = textProp("session_id", (*wideEvent).uuid)
	propMessage  = textProp("message_id", (*wideEvent).uuid)
	propSKU      = textProp("sku", func(e *wideEvent) string { return "SKU-" + strconv.Itoa(100_000+37*e.product) })
	propCampaign = textProp("campaign", func(e *wideEvent) string { return "camp_" + strconv.FormatUint(e.visit>>8%campaigns, 10) })
	propOrder    = textProp("order_id", func(e *wideEvent) string { return fmt.Sprintf("ORD-%012d", e.visit%1e12) })
	propAmount   = wideProp{"amount", "DECIMAL(2)", typeMoney, func(b array.Builder, e *wideEvent) {
		b.(*array.Decimal128Builder).Append(decimal128.FromI64(499 + int64(e.product)*7919%12_000))
	}}
	propQuantity = wideProp{"quantity", "INT", arrow.PrimitiveTypes.Int64, func(b array.Builder, e *wideEvent) {
		b.(*array.Int64Builder).Append(1 + int64(e.product+e.step)%7/4)
	}}
)

// wideDeclarations returns the statements that declare the event types and the catalogue.
func wideDeclarations() (statements []string) {
	for _, t := range wideTypes {
		var props []string
		for _, p := range t.props {
			props = append(props, p.name+" "+p.declared)
		}
		statements = append(statements, "CREATE EVENT "+t.name+" ("+strings.Join(props, ", ")+")")
	}
	return append(statements, catalogueDeclaration)
}

func wideSchema(t int) *arrow.Schema {
	fields := []arrow.Field{{Name: "contact", Type: arrow.BinaryTypes.String}, {Name: "time", Type: typeTimestamp}}
	for _, p := range wideTypes[t].props {
		fields = append(fields, arrow.Field{Name: p.name, Type: p.typ})
	}
	return arrow.NewSchema(fields, nil)
}

// wideEvents returns the events of a chunk by type, in the order of their times.
func (c Config) wideEvents(chunk int) [len(wideTypes)][]wideEvent {
	const usualEvents = 21.7 // of a contact
	d := wideDraw{r: c.rng(chunk, streamEvents), scale: cmp.Or(float64(c.EventsPerContact)/usualEvents, 1)}
	for k := 0; k < c.ChunkLen(chunk) && !c.NoEvents; k++ {
		d.contact(chunk*ChunkContacts + k)
	}
	for _, events := range d.byType {
		slices.SortStableFunc(events, func(x, y wideEvent) int { return cmp.Compare(y.ago, x.ago) })
	}
	return d.byType
}

// wideRecords is EventRecords of the wide base.
func (c Config) wideRecords(chunk int) (records []arrow.Record) {
	for t, events := range c.wideEvents(chunk) {
		records = append(records, c.wideRecord(t, events))
	}
	return records
}

// wideBatchRows keeps a record at a few megabytes. The texts of a whole chunk take hundreds.
const wideBatchRows = 8192

// wideBatches is EventBatches of the wide base.
func (c Config) wideBatches(chunk int) (batches []iter.Seq[arrow.Record]) {
	for t, events := range c.wideEvents(chunk) {
		batches = append(batches, inBatches(events, wideBatchRows, func(some []wideEvent) arrow.Record { return c.wideRecord(t, some) }))
	}
	return batches
}

func (c Config) wideRecord(t int, events []wideEvent) arrow.Record {
	clock := c.Clock.Truncate(time.Second).UnixMilli()
	b := array.NewRecordBuilder(memory.DefaultAllocator, wideSchema(t))
	defer b.Release()
	b.Reserve(len(events))
	for i := range events {
		e := &events[i]
		appendID(b.Field(0).(*array.StringBuilder), c.contactID(e.contact))
		b.Field(1).(*array.TimestampBuilder).Append(arrow.Timestamp(clock - e.ago))
		for k, p := range wideTypes[t].props {
			p.append(b.Field(2+k), e)
		}
	}
	return b.NewRecord()
}

// wideDraw draws the events of a chunk.
type wideDraw struct {
	r      *rand.Rand
	scale  float64 // of the number of visits
	byType [len(wideTypes)][]wideEvent
}

func (d *wideDraw) contact(contact int) {
	activity := d.scale * min(math.Exp(d.r.NormFloat64()), 100) // the mean is 1.65 times the scale
	for range int(1.3*activity + d.r.Float64()) {
		d.session(d.begin(contact))
	}
	for range int(2*activity + d.r.Float64()) {
		e := d.begin(contact)
		d.add(emailSent, &e)
		if d.r.IntN(100) < 40 {
			d.add(emailOpened, &e)
		}
	}
}

// begin returns the first event of a visit, which ends before the clock.
func (d *wideDraw) begin(contact int) wideEvent {
	const longestVisit = time.Hour
	ago := longestVisit.Milliseconds() + d.r.Int64N((EventDays*day - longestVisit).Milliseconds())
	return wideEvent{contact: contact, ago: ago, visit: d.r.Uint64()}
}

// add notes an event, and moves it on by up to a minute. A visit has fewer than 60 events.
func (d *wideDraw) add(t int, e *wideEvent) {
	d.byType[t] = append(d.byType[t], *e)
	e.ago -= 1 + d.r.Int64N(60_000)
	e.step++
}

// session views up to eight pages. Each further step towards an order is taken by fewer of them.
func (d *wideDraw) session(e wideEvent) {
	buys := d.r.IntN(100) < 50
	for range 1 + d.r.IntN(8) {
		e.product = zipfProduct().Draw(d.r)
		d.add(pageView, &e)
		interest := d.r.IntN(100)
		if interest < 40 {
			d.add(productViewed, &e)
		}
		if interest < 25 {
			d.add(cartAdded, &e)
		}
		if interest < 25 && buys {
			d.add(orderLine, &e)
		}
	}
}
