package engine

import (
	"context"
	"maps"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

type tenantKey struct{}

// WithTenant returns a context whose tasks are charged to a base. Those of other contexts count together as one more tenant.
func WithTenant(ctx context.Context, base schema.BaseID) context.Context {
	return context.WithValue(ctx, tenantKey{}, base)
}

// tenant is the statements of one base in a pool, under whose lock it is.
type tenant struct {
	waiting int           // its jobs among those that wait
	had     time.Duration // of the workers' time, and the pool's clock when it came
	clock   time.Duration // what one of its statements that is served fairly has had: those that come begin with it
}

// idleTenants is how many tenants a pool remembers beside those that wait.
const idleTenants = 1024

// tenantOf returns the tenant of a context. Under the pool's lock.
func (p *Pool) tenantOf(ctx context.Context) *tenant {
	base, _ := ctx.Value(tenantKey{}).(schema.BaseID)
	t := p.tenants[base]
	if t == nil {
		if len(p.tenants) > p.busy+idleTenants {
			maps.DeleteFunc(p.tenants, func(_ schema.BaseID, t *tenant) bool { return t.waiting == 0 })
		}
		t = &tenant{}
		p.tenants[base] = t
	}
	return t
}

// before says whether a job is to be served before another.
func (j *job) before(other *job) bool {
	if j.tenant != other.tenant {
		return j.tenant.had < other.tenant.had
	}
	return j.had < other.had
}

// bill charges a job and its tenant.
func (j *job) bill(d time.Duration) {
	j.had += d
	j.tenant.had += d
}
