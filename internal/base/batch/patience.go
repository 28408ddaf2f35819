package batch

import (
	"context"
	"time"
)

// patientMax is how many patient calls are worth a command of their own.
const patientMax = 16

type patienceKey struct{}

// WithPatience returns a context whose calls are not urgent. If such a call finds its queue idle, it waits up to d for
// another call's command. It does not wait in a group that has had no command lately.
func WithPatience(ctx context.Context, d time.Duration) context.Context {
	return context.WithValue(ctx, patienceKey{}, d)
}

// patienceOf returns how long a call waits for a command that it can share.
func (g *Group[In, Out]) patienceOf(c *Call[In, Out]) time.Duration {
	patience, _ := c.ctx.Value(patienceKey{}).(time.Duration)
	if patience == 0 || g.Load.Calls() == 0 {
		return 0
	}
	return patience
}

// hasten shortens the wait of a flight with patient calls to what c, which is about to join them, allows.
func (g *Group[In, Out]) hasten(f *flight[In, Out], c *Call[In, Out]) {
	wait := g.delay()
	if patience := g.patienceOf(c); patience > wait && len(f.waiting)+1 < patientMax {
		c.patient = true
		wait = patience
	}
	if due := time.Now().Add(wait); due.Before(f.patientUntil) {
		f.patientUntil = due
		f.timer.Reset(wait)
	}
}

// loadOf counts the calls of a command without the patient ones, which are no sign of load.
func loadOf[In, Out any](calls []*Call[In, Out]) (n int) {
	for _, c := range calls {
		if !c.patient {
			n++
		}
	}
	return max(n, 1)
}
