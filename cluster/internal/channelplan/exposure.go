package channelplan

import (
	"slices"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Exposure says in which ways a contact can stop consenting. The zero value is that of a consent which nobody can end, such as TRUE.
type Exposure struct {
	// InAttributes and InRows are the ways that a shard logs: those of Consent and of Rows.Parts.
	InAttributes, InRows bool
	// InTables says that a list or a look-up alone can end it, as in id NOT IN LIST gone.
	InTables bool
	// Unwatched says that a write of the contact's data can end it without a trace, because the term also reads the clock or a table.
	Unwatched bool
}

// BindExposure binds that of a channel.
func BindExposure(ch *schema.Segment, sch *schema.Schema, opt bind.Options) (e Exposure, _ error) {
	address, err := BindAddress(ch, sch, opt)
	if err != nil {
		return e, err
	}
	now, later, err := bindTerms(ch, sch, opt)
	for _, term := range later {
		withoutEnd(term, opt.Clock)
	}
	for _, term := range now {
		readsAnswers := len(answersIn(term, address)) > 0
		if slices.ContainsFunc(later, func(other plan.Expr) bool { return isStored(term, other) }) {
			e.InAttributes = e.InAttributes || readsAnswers
			continue
		}
		if onlyAwaitsEvents(term, sch) || onlyChecksRefusals(term) {
			continue
		}
		readsRows, readsTables := sourcesOf(term)
		if kind := kindOfTerm(term, later, address, sch, opt.Clock); kind != silentTerm && kind != listTerm {
			e.InRows = true
			continue
		}
		e.InTables = e.InTables || readsTables
		e.Unwatched = e.Unwatched || readsAnswers || readsRows
	}
	return e, err
}

// sourcesOf says whether a term reads a contact's events, objects or static segments, and whether it reads a list or a look-up.
func sourcesOf(term plan.Expr) (readsRows, readsTables bool) {
	plan.Walk(term, func(part plan.Expr) {
		plan.Selections(part, func(*plan.Selector, *plan.Window) { readsRows = true })
		switch part := part.(type) {
		case *plan.Member:
			readsRows = true
		case *plan.In:
			readsTables = readsTables || part.List != 0
		case *plan.Look:
			readsTables = true
		}
	})
	return readsRows, readsTables
}
