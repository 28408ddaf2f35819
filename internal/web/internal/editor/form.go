package editor

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// textFields returns the texts of a trigger that an input edits directly, by its name.
func textFields(s *trigger.SubscriptionSpec) map[string]*string {
	return map[string]*string{
		"title": &s.Title, "for": &s.For, "idle": &s.Idle, "order": (*string)(&s.Order), "on_leave": (*string)(&s.OnLeave),
		"outsiders": (*string)(&s.Outsiders), "missed": (*string)(&s.Missed), "overlap": (*string)(&s.Overlap),
	}
}

// conditionLists returns the lists of a trigger that have an input for each entry.
func conditionLists(s *trigger.SubscriptionSpec) map[string]*[]string {
	return map[string]*[]string{
		"if.labels_all": &s.If.LabelsAll, "if.labels_any": &s.If.LabelsAny, "if.labels_none": &s.If.LabelsNone, "if.assignees": &s.If.Assignees,
	}
}

// Values returns what the form sends if the visitor changes nothing.
func (b *Builder) Values() url.Values {
	s := &b.Spec
	v := url.Values{"on.actors": {b.ActorsControl().Value}, "rank": {numberText(s.Rank)}, "rounds": {numberText(s.Rounds)}}
	for name, text := range textFields(s) {
		v.Set(name, *text)
	}
	v.Set("when", b.code())
	v.Set("outsiders", string(b.Outsiders()))
	v.Del("idle") // only the sentence has it
	v.Del("for")  // the sentence may have it
	if !b.ForInSentence() {
		v.Set("for", s.For)
	}
	for _, l := range b.Lines() {
		for _, p := range l.Parts {
			if p.Name != "" {
				v.Add(p.Name, p.Value)
			}
		}
	}
	for name, n := range map[string]*int{"max_per_card": s.MaxPerCard, "max_per_minute": s.MaxPerMinute} {
		if v.Set(name, ""); n != nil {
			v.Set(name, strconv.Itoa(*n))
		}
	}
	for _, a := range b.Actions() {
		for _, f := range slices.Concat(a.Edits, a.NewCard) {
			v.Set(f.Name, f.Value)
		}
	}
	for name, checked := range map[string]bool{"wait_for_blockers": s.WaitForBlockers, "approve": s.Approve, "compact": s.Compact, peopleOnly: b.PeopleOnly()} {
		if checked {
			v.Set(name, "on")
		}
	}
	for _, pair := range b.Args() {
		v.Add("arg", pair.Name)
		v.Add("value", pair.Value)
	}
	return v
}

// numberText returns a number for an input in which empty means 0.
func numberText(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}

// edits returns the fields in which a form differs from what its page showed. Only these change the
// draft, so a field that the page left out or emptied is never mistaken for one that the visitor removed.
func edits(shown, form url.Values) url.Values {
	out := url.Values{}
	for name, values := range form {
		if !slices.Equal(unixLines(values), unixLines(shown[name])) {
			out[name] = unixLines(values)
		}
	}
	return out
}

func unixLines(texts []string) (out []string) {
	for _, text := range texts {
		out = append(out, strings.ReplaceAll(text, "\r\n", "\n"))
	}
	return out
}

// Read applies a form to the draft that its page showed, and returns the fields that can't be read.
// Without a form it sets Spec, and returns what the board or the bot no longer has.
func (b *Builder) Read(form url.Values) (wrong []client.Field) {
	b.Draft.bound()
	b.settle()
	if len(form) == 0 {
		b.suggestOpen()
		return slices.Concat(b.nameFaults(), b.inputFaults(), b.placeFaults())
	}
	b.AddressName = strings.TrimSpace(form.Get(AddressNameField))
	inputBoard := b.inputBoard()
	b.Address = strings.TrimSpace(form.Get(AddressField))
	edited := edits(b.Values(), form)
	togglesPeopleOnly := b.OffersPeopleOnly() && form.Has(peopleOnly) != b.PeopleOnly()
	wrong = b.fill(edited)
	if !b.Spec.Feed { // its page has no such box
		b.Draft.Approve = form.Has("approve")
	}
	if b.Shows("compact") {
		b.Draft.Compact = form.Has("compact")
	}
	if b.Shows("wait_for_blockers") {
		b.Draft.WaitForBlockers = form.Has("wait_for_blockers")
	}
	b.apply()
	before := b.summary()
	b.reshape(edited)
	b.settle()
	b.followInputBoard(inputBoard, edited)
	b.apply()
	b.Unseen = form.Has("base") && differsUnseen(before, b.summary(), form)
	if edited.Has("press") {
		b.press(edited.Get("press"))
	}
	if togglesPeopleOnly { // last, because it moves the lines that other fields name by their index
		b.Draft.setPeopleOnly(form.Has(peopleOnly))
	}
	b.settle()
	b.Unseen = b.Unseen || (form.Has("base") && b.narrowedBy != "")
	b.suggestOpen()
	return append(wrong, b.faults()...)
}

// fill copies edits to the draft, except those of the menus that reshape the page.
func (b *Builder) fill(edited url.Values) (wrong []client.Field) {
	d := &b.Draft
	texts := textFields(&d.SubscriptionSpec)
	maps.Copy(texts, map[string]*string{
		"on.command": &d.Chosen.Command, "on.from": &d.Chosen.From, "on.to": &d.Chosen.To, "on.schedule": &d.Chosen.Schedule, "on.zone": &d.Chosen.Zone,
		"time": &d.Time, "minute": &d.Minute, "spend": &d.Spend, "when": &d.Code, "do." + stepTurns: &d.Turns.Typed, "do." + stepPostpone: &d.Postpone,
	})
	for name, text := range texts {
		if edited.Has(name) {
			*text = edited.Get(name)
		}
	}
	d.OwnZone = d.OwnZone || edited.Has("on.zone")
	if edited.Has("digest") {
		d.Digest = edited.Get("digest") != ""
	}
	d.Chosen.Command = cmp.Or(tracker.CommandName(d.Chosen.Command), d.Chosen.Command)
	for name, list := range conditionLists(&d.SubscriptionSpec) {
		if edited.Has(name) {
			*list = edited[name] // with blank entries, so that a line stays while its text is replaced
		}
	}
	if edited.Has("if.columns") {
		d.Columns = filled(edited["if.columns"])
		d.Chosen.To = first(d.Columns)
	} else if edited.Has("on.to") {
		d.Columns = filled(edited["on.to"])
	}
	if edited.Has("on.actors") {
		d.Chosen.Actors = SplitList(edited.Get("on.actors"))
	}
	if edited.Has("on.kinds") {
		d.Chosen.Kinds = splitKinds(edited.Get("on.kinds"))
	}
	b.fillArgs(edited)
	if edited.Has("message") {
		d.setArg(messageArg, b.expandText(edited.Get("message")))
	}
	b.fillInputs(edited)
	b.fillActions(edited)
	d.fillPhrases(edited)
	d.bound()
	return b.fillNumbers(edited)
}

func (b *Builder) fillNumbers(edited url.Values) (wrong []client.Field) {
	d := &b.Draft
	read := func(name string) *int {
		typed := strings.TrimSpace(edited.Get(name))
		n, err := strconv.Atoi(typed)
		if typed == "" {
			return nil
		} else if err != nil {
			wrong = append(wrong, client.Field{Field: name, Message: "must be a whole number"})
		}
		return &n
	}
	for name, n := range map[string]**int{"max_per_card": &d.MaxPerCard, "max_per_minute": &d.MaxPerMinute} {
		if edited.Has(name) {
			*n = read(name)
		}
	}
	for name, n := range map[string]*int{"rank": &d.Rank, "rounds": d.rounds()} {
		if edited.Has(name) {
			*n = *cmp.Or(read(name), new(0))
		}
	}
	return wrong
}

// fillArgs reads what the bot receives, from pairs of inputs.
func (b *Builder) fillArgs(edited url.Values) {
	if !edited.Has("arg") && !edited.Has("value") {
		return
	}
	message, pairs := b.splitPairs()
	pairs = append(pairs, make([]arg, max(0, len(edited["arg"])-len(pairs), len(edited["value"])-len(pairs)))...)
	for i, name := range edited["arg"] {
		pairs[i].Name = strings.TrimSpace(name)
	}
	for i, value := range edited["value"] {
		pairs[i].Value = value
	}
	for len(pairs) > 0 && pairs[len(pairs)-1] == (arg{}) {
		pairs = pairs[:len(pairs)-1]
	}
	b.Draft.Pairs = slices.Concat(message, pairs)
}

// reshape applies the menus that decide which other fields the page has, and the menu "and…".
func (b *Builder) reshape(edited url.Values) {
	d := &b.Draft
	left := b.board()
	if edited.Has("on.board") {
		*d.board() = edited.Get("on.board")
	}
	if edited.Has(cardsField) {
		d.Chosen.Cards = trigger.Cards(edited.Get(cardsField))
	}
	if edited.Has("bot") {
		d.Bot = edited.Get("bot")
	}
	if use := b.Lacking(); use != nil && b.NewBot() == nil && len(b.BotsFor(use)) == 1 { // the visitor has added it in another tab
		d.Bot = b.BotsFor(use)[0]
	}
	d.choose(edited, dayMenu)
	d.reshapePhrases(edited)
	if Offers(b.startMenu(), edited.Get("event")) {
		d.chooseStart(edited.Get("event"))
	}
	b.followBoard(left, edited)
	if newlyScheduled := d.Event == eventSchedule && d.Opened != eventSchedule; newlyScheduled && d.acts() && !b.offersStep(stepCreate) { // no step goes with it
		d.Bot = ""
	}
	if here := edited.Get("here"); here != "" && !d.Zoned { // the visitor's zone, from the script
		d.Chosen.Zone = cmp.Or(d.Chosen.Zone, here)
		d.Zoned = true
	}
	if step, ok := strings.CutPrefix(edited.Get("add"), "do."); ok {
		d.addStep(step)
	}
	d.IdleAdded = d.IdleAdded || edited.Get("add") == "idle"
	b.addsColumn = edited.Get("add") == "if.columns"
	for name, list := range conditionLists(&d.SubscriptionSpec) {
		if edited.Get("add") == name {
			*list = append(filled(*list), "")
		}
	}
}

// summary returns the values that matter to the saved trigger, including those without an input.
func (b *Builder) summary() url.Values {
	v := b.Values()
	v["kept"] = b.Kept()
	v["spend"] = b.Spec.Consume
	v.Del(AddressNameField) // a menu only adds or removes its input
	return v
}

// differsUnseen reports whether a choice in a menu has added or removed a value that the form did not show so.
func differsUnseen(before, after, form url.Values) bool {
	same := func(a, b []string) bool { return slices.Equal(filled(unixLines(a)), filled(unixLines(b))) }
	for _, name := range slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after))) {
		sent := form.Has(name) && same(after[name], form[name])
		if !sent && !same(after[name], before[name]) {
			return true
		}
	}
	return false
}

// faults returns what is wrong with inputs that the API does not get as they were typed.
func (b *Builder) faults() (wrong []client.Field) {
	add := func(field, message string) { wrong = append(wrong, client.Field{Field: field, Message: message}) }
	on := &b.Spec.On
	switch _, ok := b.Draft.schedule(); {
	case b.Event == eventCommand && on.Command == "":
		add("on.command", "is required")
	case b.Event == EventCustom && len(on.Kinds) == 0:
		add("on.kinds", "is required")
	case b.Event == EventCustom:
		if i := slices.IndexFunc(on.Kinds, func(k tracker.Kind) bool { return !trigger.IsCustomKind(k) }); i >= 0 {
			add("on.kinds", "is invalid: "+trigger.CustomKindRule(on.Kinds[i]))
		}
	case b.Event == eventIdle && b.Spec.Idle == "":
		add("idle", "is required")
	case b.Event == eventSweep && on.BoardID == "":
		add("on.board", "is required")
	case b.Scheduled() && !ok:
		add("time", "must be a time, such as 09:00, or a minute")
	case b.Scheduled() && on.Schedule == "":
		add("on.schedule", "is required")
	}
	used := slices.DeleteFunc(slices.Clone(b.Draft.Pairs), func(pair arg) bool { return pair == (arg{}) })
	if b.Spec.Do == nil && len(used) > len(argsOf(used)) {
		add("args", "must have different names")
	}
	return slices.Concat(wrong, b.unfilledFaults(), b.phraseFaults(), b.nameFaults(), b.inputFaults(), b.placeFaults(), b.dueFaults(), b.addressFaults())
}
