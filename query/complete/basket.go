package complete

// What stands behind AFFINITY: selector.property [PER property] [window].

// basket reads the words between the selector and the window, and tells whether the word is one of them.
func (m *machine) basket(w word) bool {
	f := m.top()
	switch {
	case f.slot != slotBasket || len(m.frames) > 1:
		return false
	case m.isPunct(w, ".") && (f.phase == pSel || f.phase == pBasketEnd):
		f.phase = pBasketName
	case f.phase == pBasketName:
		f.phase = pBasketEnd
	case f.phase == pBasketEnd && m.upper(w) == "PER":
		f.phase, f.per = pBasketName, true
	case f.phase == pBasketEnd:
		f.phase = pClause
		return false
	default:
		return false
	}
	return true
}

// basket offers these words, and what follows the steps of a FUNNEL.
func (o *offers) basket(f *frame) bool {
	switch {
	case f.slot != slotBasket && f.slot != slotSteps || len(o.frames) > 1:
		return false
	case f.phase == pSel:
		o.keywords(".,[")
	case f.phase == pBasketName:
		o.declared(f.sel, false)
	case f.phase == pBasketEnd || f.phase == pClause:
		if f.steps {
			o.keywords("SPANNING")
		} else if !f.per {
			o.keywords("PER")
		}
		o.keywords("WITHIN,DURING,SINCE,BEFORE")
		o.clauses()
	default:
		return false
	}
	return true
}
