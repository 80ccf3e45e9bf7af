package complete

import (
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// relate reads what stands in sequences, in clauses about the last events, in conditions that compare a contact
// with others, and the names of tables.
func (m *machine) relate(w word) bool {
	f, up := m.top(), m.upper(w)
	switch f.phase {
	case pStep:
		if up != "NOT" && (up != "NEXT" || !m.nameNext()) {
			m.selector(w, up)
		}
	case pClause:
		return m.clauseEnd(up)
	case pSpanning:
		f.phase = pClause
	case pWithout:
		m.selector(w, up)
		f.phase = pClause
	case pObject:
		if up == "NO" && m.nameNext() {
			return true
		}
		m.selector(w, up)
		f.whole()
	case pPer:
		f.phase, f.totals = f.ret, m.pos+1 < len(m.words) && m.isPunct(m.words[m.pos+1], "[")
	case pTop:
		f.phase = pTopBy
	case pTopBy:
		if up != "PERCENT" {
			f.phase, f.ranked, f.path, f.said = pOperand, true, nil, false
		}
		return up == "PERCENT" || up == "BY"
	case pThing:
		f.want = noSlot
		f.whole()
	case pPart:
		if m.isPunct(w, ":") {
			f.again()
		}
	default:
		return m.relateLast(w, up)
	}
	return true
}

// relateLast reads FOR … OF LAST, OF SAME and IN EACH OF LAST.
func (m *machine) relateLast(w word, up string) bool {
	f := m.top()
	switch f.phase {
	case pForMode:
		if up != "AT" && up != "LEAST" {
			f.phase = pOfLast
		}
	case pOfLast:
		if w.Kind == lex.Int {
			f.phase = pLastOf
		}
	case pLastOf:
		m.selector(w, up)
		f.phase = pOnWord
	case pOnWord:
		f.phase = pOnName
	case pOnName:
		f.whole()
	case pSame:
		if up == "SAME" {
			f.phase = pSameName
		}
	case pSameName:
		f.phase = pSameOpen
	case pSameOpen:
		if m.isPunct(w, ".") {
			f.phase = pSameName
			return true
		}
		f.whole()
		return false
	case pEach:
		if w.Kind == lex.Int {
			f.phase = pEachUnit
		}
	case pEachUnit:
		if up != "PERIODS" && up != "OF" && up != "CALENDAR" {
			f.phase = pWindowEnd
		}
	default: // the bracket of a sequence is missing
		f.whole()
		return false
	}
	return true
}

// clauseEnd reads a window or SPANNING after a clause that is whole.
func (m *machine) clauseEnd(up string) bool {
	f := m.top()
	switch {
	case up == "SPANNING" && f.steps:
		f.phase = pSpanning
		return true
	case up == "IN" && m.follows("EACH"):
		f.ret, f.phase = pClause, pEach
		return true
	case m.windowWord(up):
		return true
	}
	f.whole()
	return false
}

// joined reads the words after a selector that bring a second one.
func (m *machine) joined(up string) bool {
	f := m.top()
	switch {
	case up == "THEN" && f.role == roleSteps:
		f.phase = pStep
	case up == "WITHOUT" && f.role != roleSteps:
		f.phase = pWithout
	case up == "FOR" && f.role != roleSteps:
		f.phase = pForMode
	case up == "IN" && m.follows("EACH"):
		f.ret, f.phase = pSel, pEach
	default:
		return false
	}
	return true
}

// popEvents ends the brackets round several events.
func (m *machine) popEvents(f, in *frame) {
	f.sel = in.sel
	switch f.phase {
	case pWithout:
		f.phase = pClause
	case pLastOf:
		f.phase = pOnWord
	case pObject:
		f.whole()
	default:
		f.phase = pSel
		if f.role == roleAggregate {
			f.phase = pAggSel
		}
	}
}

// related offers what stands in the clauses that relate reads.
func (o *offers) related(f *frame) bool {
	switch f.phase {
	case pSteps, pSameOpen:
		o.keywords("(")
	case pStep:
		o.eventNames()
		if !f.start {
			o.keywords("NOT,NEXT")
		}
		o.keywords("ANY EVENT")
	case pClause:
		if f.steps {
			o.keywords("SPANNING")
		}
		o.keywords("WITHIN,DURING,SINCE,BEFORE,IN EACH OF LAST")
		o.connectives(f)
	case pSpanning:
		o.durations()
	case pWithout, pLastOf:
		o.eventNames()
	case pObject:
		o.keywords("NO")
		o.things(slotObject)
	case pTopBy:
		o.keywords("PERCENT BY,BY")
	case pThing:
		o.things(f.want)
	case pPart:
		o.keywords("rest")
	default:
		return o.relatedLast(f)
	}
	return true
}

func (o *offers) relatedLast(f *frame) bool {
	switch f.phase {
	case pForMode:
		o.keywords("ANY OF LAST,NONE OF LAST,ALL OF LAST,AT LEAST")
	case pOfLast:
		o.keywords("OF LAST")
		o.counts(&frame{phase: pCount})
	case pTop, pEach:
		o.counts(&frame{phase: pCount})
	case pOnWord:
		o.keywords("ON")
	case pOnName, pPer:
		o.declared(f.sel, false)
	case pSame:
		o.keywords("OF SAME,SAME")
	case pSameName:
		o.attributes(false, o.sch.Attrs)
	case pEachUnit:
		o.keywords("PERIODS OF 30d,CALENDAR MONTHS,CALENDAR WEEKS,CALENDAR DAYS,CALENDAR QUARTERS,CALENDAR YEARS")
	default:
		return false
	}
	return true
}

// afterEvent offers how often and when, or in a sequence how it goes on.
func (o *offers) afterEvent(f *frame) {
	if f.role == roleSteps {
		o.keywords("THEN,THEN NOT,WITHIN,THEN NEXT,AS")
		return
	}
	o.keywords("WITHIN,AT LEAST,DURING,SINCE,BEFORE,AT MOST,EXACTLY,MORE THAN,FEWER THAN,ONCE,TWICE,ON AT LEAST,BETWEEN")
	o.connectives(f)
	o.keywords("WITHOUT,FOR ANY OF LAST,IN EACH OF LAST,PER")
}

// ranking offers what follows a value in the brackets of ntile and POPULATION.
func (o *offers) ranking(f *frame) {
	if f.fn == "ntile" {
		o.keywords("DESC")
	}
	o.keywords("AMONG")
}

func (o *offers) hasObjects() bool {
	for i := range o.sch.Events {
		if o.sch.Events[i].Object {
			return true
		}
	}
	return false
}

// things offers the names of objects, look-ups, lists or waterfalls.
func (o *offers) things(s slot) {
	switch s {
	case slotObject:
		for i := range o.sch.Events {
			if ev := &o.sch.Events[i]; ev.Object {
				o.named(KindObject, ev.Name, false, firstProps(ev))
			}
		}
	case slotLookup, slotList:
		o.tablesNamed(s == slotList)
	case slotWaterfall:
		for i := range o.sch.Segments {
			if g := &o.sch.Segments[i]; g.Waterfall() && !g.Building {
				o.named(KindSegment, g.Name, false, "waterfall")
			}
		}
	}
}

func (o *offers) tablesNamed(list bool) {
	for i := range o.sch.Tables {
		if t := &o.sch.Tables[i]; t.Nameable() && t.List() == list {
			o.lookupOrList(t)
		}
	}
}

func (o *offers) lookupOrList(t *schema.Table) {
	if t.List() {
		o.named(KindList, t.Name, false, "list of values")
	} else {
		o.named(KindLookup, t.Name, false, "by "+t.Key)
	}
}
