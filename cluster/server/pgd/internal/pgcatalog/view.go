package pgcatalog

import (
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/storage/schema"
)

// The numbers that PostgreSQL gives the two system tables by which it records what a view reads.
var systemTableOIDs = map[string]int64{"pg_class": classOID, "pg_rewrite": rewriteOID}

const (
	classOID   int64 = 1259
	rewriteOID int64 = 2618
)

func viewRelation(v *schema.View) *relation {
	return &relation{oid: firstView + int64(v.ID), namespace: publicSchema, name: v.Name, table: v.Name, view: v}
}

func (e *evaluation) columnsOfView(name string) []pgvalue.Column {
	const stepsToPlan = 20_000
	e.spend(stepsToPlan)
	columns := e.ViewColumns(e.ctx, e.schema, name)
	e.allocate(64 * len(columns))
	return columns
}

// dependency says that the rule of a view names a relation: the view itself, or one that it reads. A rule has the number of its view.
type dependency struct{ rule, named int64 }

// pgDepend lists which views read which. dbt learns from it what DROP VIEW … CASCADE has dropped.
func (e *evaluation) pgDepend() rowSet {
	load := func() (all []dependency) {
		for _, r := range e.allRelations() {
			if r.view == nil {
				continue
			}
			all = append(all, dependency{r.oid, r.oid})
			for _, name := range r.view.Reads {
				if read, exists := e.schema.View(name); exists {
					all = append(all, dependency{r.oid, viewRelation(read).oid})
				}
			}
		}
		e.allocate(16 * len(all))
		return all
	}
	return listed(e, load, []field[dependency]{
		{"objid", oid, func(d dependency) any { return d.rule }},
		{"refobjid", oid, func(d dependency) any { return d.named }},
		{"deptype", text, func(d dependency) any { return choose(d.rule == d.named, "i", "n") }},
	}, same{"classid": rewriteOID, "refclassid": classOID, "objsubid refobjsubid": zero})
}

func (e *evaluation) pgRewrite() rowSet {
	return listed(e, e.relationsThat(func(r *relation) bool { return r.view != nil }), []field[*relation]{{"oid ev_class", oid, oidOf}},
		same{"rulename": "_RETURN", "ev_type": "1", "ev_enabled": "O", "is_instead": true})
}
