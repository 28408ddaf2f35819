package web

import (
	"cmp"
	"encoding/json"
	"html/template"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// why says what a trigger has done for a card, or why nothing, and how to get to a yes.
type why struct {
	// Trigger is what pages call the trigger.
	Trigger string
	name    string
	state
	Icon  string
	Words template.HTML
	Wants []want
	// Waits says what a launch waits for.
	Waits string
	Fixes []fix
	Open  bool
	far   int // such as missesOne
	// x orders the list before far does.
	x *ops.Explanation
}

// want is a condition of a trigger, and what was found.
type want struct {
	Held        bool
	Want, Found template.HTML
}

// fix is a button that leads to a yes.
type fix struct {
	Text string
	// To is where the form is sent, with one field. A Link is opened.
	To, Name, Value string
	Link, Main      bool
	// Note says what it starts.
	Note template.HTML
}

// readWhys asks why each trigger of the card's board did or did not start.
func (d *cardPage) readWhys(c *call) error {
	query := url.Values{}
	if len(d.triggers) == 1 {
		query.Set("subscription", d.triggers[0].Name)
	}
	explained, err := allAt[ops.Explanation](c, c.cardPath("explain"), query)
	if err != nil {
		return err
	}
	previews := make(map[string]*ops.Preview)
	for i := range explained {
		x := &explained[i]
		at := slices.IndexFunc(d.triggers, func(s api.Subscription) bool { return s.Name == x.Subscription })
		if at < 0 || x.Unrelated {
			continue
		}
		q := &whyNot{call: c, d: d, x: x, s: &d.triggers[at], previews: previews}
		w, err := q.why()
		if err != nil {
			return err
		}
		d.Whys = append(d.Whys, w)
	}
	slices.SortStableFunc(d.Whys, func(a, b why) int {
		return cmp.Or(ops.FiredFirst(*a.x, *b.x), a.x.Distance-b.x.Distance, a.far-b.far, compareShown(a.Trigger, b.Trigger))
	})
	folded := func(w why) bool { return w.far >= farAway && w.x.Distance > ops.DistanceMissesOne }
	if near := slices.DeleteFunc(slices.Clone(d.Whys), folded); len(near) > 0 {
		d.FarWhys = slices.DeleteFunc(d.Whys, func(w why) bool { return !folded(w) })
		d.Whys = near
	}
	return nil
}

// openWhy opens the trigger that a person may miss: the card's latest change that meant something
// to a trigger started nothing.
func (d *cardPage) openWhy(log []api.TimelineEntry) {
	at := slices.IndexFunc(log, func(e api.TimelineEntry) bool { return len(e.Effects)+len(e.Missing) > 0 })
	if at < 0 || len(log[at].Effects) > 0 || d.Later {
		return
	}
	for i := range d.Whys {
		if w := &d.Whys[i]; w.far == missesOne && slices.ContainsFunc(log[at].Missing, func(m ops.Missing) bool { return m.Subscription == w.name }) {
			if nearest := slices.IndexFunc(d.Whys, func(w why) bool { return w.x.Distance == ops.DistanceMatches }); nearest >= 0 {
				w = &d.Whys[nearest]
			}
			w.Open = true
			return
		}
	}
}

// How far a trigger is from starting.
const (
	onItsWay  = iota // it has fired, and the launch goes on or needs a person
	missesOne        // a person can mend it by one click
	started
	nextStep // one change of the card, such as a move, would fire it
	farAway
)

// whyNot asks why one trigger did or did not start for the card.
type whyNot struct {
	*call
	d        *cardPage
	x        *ops.Explanation
	s        *api.Subscription
	previews map[string]*ops.Preview
}

func (q *whyNot) why() (why, error) {
	w := why{Trigger: q.shownName(q.s), name: q.s.Name, far: farAway, x: q.x}
	w.state = state(q.status())
	w.Icon = w.Class
	w.Words = q.words().html()
	w.Fixes = q.usableFixes(q.fixes())
	w.Waits = q.adviceOnWait()
	verdict := q.x.Verdict
	if q.x.Row == nil && q.x.Latest != nil {
		verdict = q.x.Latest // how the card is now
	}
	if verdict != nil {
		w.Wants = q.wants(verdict)
	}
	switch {
	case q.x.Row != nil && !q.x.Row.State.Over():
		w.far = onItsWay
		return w, nil
	case q.x.Answer == ops.AnswerFired:
		w.far = started
		return w, nil
	case q.s.Disabled:
		return w, nil
	}
	fixes, err := q.mend()
	if err != nil || !q.canEdit() {
		return w, err
	}
	switch w.Fixes = append(fixes, w.Fixes...); {
	case len(fixes) > 0 && !q.s.Type().OnEdge():
		w.far = nextStep
	case len(w.Fixes) > 0:
		w.far, w.Icon = missesOne, "x"
	}
	return w, nil
}

// mend returns the change of the card that fires the trigger, if one is enough. What it starts is
// whyNot of the matcher, so the button does what it says.
func (q *whyNot) mend() ([]fix, error) {
	card, cond := &q.d.CardHead, &q.s.If
	var change api.PreviewBody
	out := fix{To: q.d.At + "/labels", Main: true}
	var texts []string
	has := tracker.InFold(card.Labels)
	add := func(l string) {
		change.Add, texts = append(change.Add, api.NameText(l)), append(texts, "Add "+q.d.Names.Label(l))
		out.Name, out.Value = "add", l
	}
	for _, l := range cond.LabelsAll {
		if !has(l) {
			add(l)
		}
	}
	if len(cond.LabelsAny) > 0 && !slices.ContainsFunc(cond.LabelsAny, has) {
		add(cond.LabelsAny[0])
	}
	for _, l := range cond.LabelsNone {
		if has(l) {
			change.Remove, texts = append(change.Remove, api.NameText(l)), append(texts, "Remove "+q.d.Names.Label(l))
			out.Name, out.Value = "remove", l
		}
	}
	column := q.s.On.To
	if column == "" && len(cond.Columns) > 0 && !slices.Contains(cond.Columns, card.Column) {
		column = cond.Columns[0]
	}
	var preview *ops.Preview
	switch {
	case len(texts) > 1:
		return nil, nil
	case len(texts) == 1:
		p, err := q.previewOf(&change)
		if err != nil {
			return nil, err
		}
		preview, out.Text = p, texts[0]
	default:
		for _, m := range q.d.Moves {
			if m.ID == column && m.Preview != nil {
				preview, out.Text = m.Preview, "Move to "+m.Name
				out.To, out.Name, out.Value = q.d.At+"/move", "column", m.ID
			}
		}
	}
	if preview == nil {
		return nil, nil
	}
	if out.Note = foresight(preview, q.s.Name); out.Note == "" {
		return nil, nil
	}
	return []fix{out}, nil
}

func (q *whyNot) previewOf(change *api.PreviewBody) (*ops.Preview, error) {
	key, err := json.Marshal(change)
	if err != nil {
		return nil, err
	}
	if p, ok := q.previews[string(key)]; ok || len(q.previews) >= previewsMax {
		return p, nil
	}
	found, err := q.preview(q.d.Board, change)
	if err != nil {
		return nil, err
	}
	var p *ops.Preview
	if len(found) > 0 {
		p = &found[0]
	}
	q.previews[string(key)] = p
	return p, nil
}

// previewsMax limits how many changes of labels are tried for one page.
const previewsMax = 5

// foresight says what a change would start. It returns "" if the trigger is not among that.
func foresight(p *ops.Preview, name string) template.HTML {
	is := func(f ops.Foreseen) bool { return f.Subscription == name }
	if i := slices.IndexFunc(p.Waits, is); i >= 0 {
		_, verdict := waitVerdict(&p.Waits[i])
		return append(verdict, ".").html()
	}
	if !slices.ContainsFunc(p.Starts, is) {
		return ""
	}
	return append(startVerdict(p.Starts), ".").html()
}

// wants lists the conditions in people's words. Those that hold for all triggers are listed only if
// they did not hold.
func (q *whyNot) wants(v *match.Verdict) (out []want) {
	said := q.d.words.Rule(&q.s.SubscriptionSpec)
	for i := range v.Conditions {
		c := &v.Conditions[i]
		text := said.Condition(c.Name)
		obvious := slices.Contains([]string{"actor", "edge", "on.board", "on.cards"}, c.Name)
		if text == "" || (c.Held && obvious) {
			continue
		}
		required := phrase{wording.Capital(text)}
		if c.Name == "when" && words.Expression(q.s.When) == "" {
			required = append(required, ": ", code(q.s.When))
		}
		out = append(out, want{c.Held, required.html(), q.foundFor(said, c).html()})
	}
	return out
}

// foundFor says how the card, or its latest change, stands to a condition.
func (q *whyNot) foundFor(said *words.Rule, c *match.Condition) phrase {
	switch {
	case c.Held:
		return phrase{cmp.Or(strings.Join(c.Has, ", "), "yes")}
	case c.OfCard():
		return phrase{said.Lacked(c)}
	case c.Name == "on.to" && q.d.CardHead.Column != q.s.On.To:
		return phrase{"it is in " + q.d.Column()}
	}
	return phrase{"not with its latest change"}
}
