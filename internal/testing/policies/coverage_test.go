package policies

import "slices"

// coverage counts how often each trigger has fired, and how often its action has changed each fact. The oracle can't
// notice the loss of a change that no story needs.
type coverage map[string]int

func (c coverage) addFirings(histories []*history) {
	for _, h := range histories {
		for _, f := range h.firings {
			if !f.held {
				c[f.trigger]++
			}
		}
	}
}

func (c coverage) addChanges(histories []*history) {
	for _, h := range histories {
		for _, m := range h.moments {
			if !m.action {
				continue
			}
			for _, fact := range m.changed() {
				c[m.by+": "+fact]++
			}
			if m.toColumn != m.fromColumn {
				c[m.by+": move"]++
			}
		}
	}
}

// missing returns the triggers of a policy that never fired, and the parts of their deeds that never changed a card.
func (c coverage) missing(p *policy) []string {
	var all []string
	for name, d := range p.deeds {
		all = append(all, name)
		for _, fact := range slices.Concat(d.add, d.remove, d.rota) {
			all = append(all, name+": "+fact)
		}
		if d.move != "" {
			all = append(all, name+": move")
		}
	}
	return slices.DeleteFunc(all, func(part string) bool { return c[part] > 0 })
}
