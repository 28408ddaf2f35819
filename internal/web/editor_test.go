package web

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Values of the editor's menus.
const (
	noBot        = "-"
	newBot       = "+"
	stepCreate   = "create.title"
	otherTimes   = "other"
	eventOther   = "other"
	eventSweep   = "sweep"
	eventIdle    = "idle"
	eventCommand = "command"
	eventLabeled = "labeled"
)

// shortcuts has the entries of the menu "What happens" that choose a start together with a phrase.
var shortcuts = map[string]struct{ start, phrase string }{
	"undescribed": {"created", "empty-body"},
	"due-changed": {"edited", "due-changed"},
	"overdue":     {eventSweep, "overdue"},
}

// spellOutShortcut replaces a chosen shortcut by what the page of the saved trigger shows: the start, and a line for the phrase.
func spellOutShortcut(shown url.Values) {
	shortcut, isChosen := shortcuts[shown.Get("event")]
	if !isChosen {
		return
	}
	shown.Set("event", shortcut.start)
	for i := 0; ; i++ {
		line := fmt.Sprint("phrase.", i)
		if !shown.Has(line) || shown.Get(line) == shortcut.phrase {
			shown.Set(line, shortcut.phrase)
			return
		}
	}
}

// editorPage is the trigger editor in a browser. It knows only the page's HTML.
type editorPage struct {
	t    *testing.T
	v    *visitor
	page seen
	doc  *html.Node
	form *html.Node
	// did has the steps so far, for the message of a failure.
	did []string
	// name is sent by a member's page, which has no input for it, so that a test can find the trigger.
	name string
}

func (v *visitor) edit(t *testing.T, path string) *editorPage {
	t.Helper()
	e := &editorPage{t: t, v: v, did: []string{path}}
	e.load(v.get(t, withForecast("/w/acme/triggers/"+path)))
	return e
}

// withForecast returns the address of an editor that has its forecast, as it does once the script has fetched that.
func withForecast(path string) string {
	if strings.Contains(path, "?") {
		return path + "&forecast=1"
	}
	return path + "?forecast=1"
}

func (e *editorPage) load(page seen) {
	e.t.Helper()
	doc, err := html.Parse(strings.NewReader(page.Body))
	require.NoError(e.t, err)
	e.page = page
	e.doc = doc
	require.NotEmpty(e.t, e.all("id", "trigger"), "%q\n%s", e.did, page.Body)
	e.form = e.all("id", "trigger")[0]
	for _, n := range slices.Concat(e.all("class", "error"), e.all("class", "notice"), e.all("id", "says")) {
		require.Empty(e.t, apiWordsIn(textOf(n)), "%s\n%q", textOf(n), e.did)
	}
}

// all returns the elements whose attribute has a value.
func (e *editorPage) all(attribute, value string) (found []*html.Node) {
	for n := range e.doc.Descendants() {
		if is, ok := attrOf(n, attribute); ok && is == value {
			found = append(found, n)
		}
	}
	return found
}

func textOf(n *html.Node) string {
	var text strings.Builder
	for d := range n.Descendants() {
		if d.Type == html.TextNode {
			text.WriteString(d.Data)
		}
	}
	return text.String()
}

func (e *editorPage) yaml() string { return textOf(e.all("id", "yaml")[0]) }

// controls returns the inputs that a person can change.
func (e *editorPage) controls() (found []*html.Node) {
	for n := range e.form.Descendants() {
		name, _ := attrOf(n, "name")
		kind, _ := attrOf(n, "type")
		if _, foreign := attrOf(n, "form"); name != "" && name != "as" && name != "name" && kind != "hidden" && !foreign {
			found = append(found, n)
		}
	}
	return found
}

// shown returns the values that the controls show, without empty ones.
func (e *editorPage) shown() url.Values {
	values := url.Values{}
	for pair := range slices.Chunk(formValues(e.form), 2) {
		if pair[1] != "" && !slices.Contains([]string{"base", "etag", "as", "name", "template", "answered_on", formKey, beganField}, pair[0]) {
			values.Add(pair[0], pair[1])
		}
	}
	return values
}

func setAttr(n *html.Node, name, value string, present bool) {
	n.Attr = slices.DeleteFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name })
	if present {
		n.Attr = append(n.Attr, html.Attribute{Key: name, Val: value})
	}
}

// choices returns the values of a menu.
func choices(menu *html.Node) (values []string) {
	for option := range menu.ChildNodes() {
		value, _ := attrOf(option, "value")
		values = append(values, value)
	}
	return values
}

// enter types or chooses a value, or clicks a checkbox or a radio button.
func (e *editorPage) enter(n *html.Node, value string) {
	name, _ := attrOf(n, "name")
	e.did = append(e.did, name+"="+value)
	switch kind, _ := attrOf(n, "type"); {
	case n.Data == "select":
		require.Contains(e.t, choices(n), value, e.did)
		for option := range n.ChildNodes() {
			is, _ := attrOf(option, "value")
			setAttr(option, "selected", "", is == value)
		}
	case n.Data == "textarea":
		n.FirstChild = &html.Node{Type: html.TextNode, Data: value, Parent: n}
		n.LastChild = n.FirstChild
	case kind == "checkbox":
		_, checked := attrOf(n, "checked")
		setAttr(n, "checked", "", !checked)
	case kind == "radio":
		for _, other := range e.all("name", name) {
			setAttr(other, "checked", "", other == n)
		}
	default:
		setAttr(n, "value", value, true)
	}
}

func (e *editorPage) send(suffix string, more ...string) seen {
	action, _ := attrOf(e.form, "action")
	if e.name != "" {
		more = append(more, "name", e.name)
	}
	return e.v.post(e.t, action+suffix, append(formValues(e.form), more...)...)
}

func (e *editorPage) preview(more ...string) {
	e.did = append(e.did, "preview "+strings.Join(more, "="))
	e.load(e.send("/preview", append(more, "live", "1", "forecast", "1")...))
}

// set enters pairs of names and values, and waits for the preview after each.
func (e *editorPage) set(pairs ...string) *editorPage {
	e.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		if pair[0] == "name" && len(e.all("name", "name")) == 0 {
			e.name = pair[1]
			continue
		}
		require.NotEmpty(e.t, e.all("name", pair[0]), "no %s after %q", pair[0], e.did)
		e.enter(e.all("name", pair[0])[0], pair[1])
		e.preview()
	}
	return e
}

// save reports whether the trigger was saved. If not, the editor has the page that says why.
func (e *editorPage) save() bool {
	e.did = append(e.did, "save")
	got := e.send("")
	if got.Status != http.StatusOK {
		e.load(got)
	}
	return got.Status == http.StatusOK
}

// typedInto has what people type into an input, by the end of its name. All may also be emptied.
var typedInto = map[string][]string{
	"on.command": {"/go"}, "on.kinds": {"ci.failed", "a.b, c.d"}, "on.actors": {"mona", "mona, bot:coder"}, "on.schedule": {"*/10 * * * *"},
	"on.zone": {"Asia/Tokyo"}, "time": {"07:30"}, "minute": {"15"}, "for": {"2h"}, "idle": {"5d"}, "due": {"3d"}, "when": {`card.title != "a"`},
	"max_per_card": {"0", "7"}, "max_per_minute": {"30"}, "rank": {"2"}, "rounds": {"4"}, "column": {"‹column›"}, "days": {"2"}, "postpone": {"3 days"},
	"comment": {"One\ntwo"}, "body": {"Text"}, "value": {"\nFix it\n"},
}

// changeAny changes one control, the menus that reshape the page more often than others.
func (e *editorPage) changeAny(r *rand.Rand, mayAdd bool) {
	controls := e.controls()
	for _, name := range []string{"event", "bot", "on.board", "days", "if.labels_all", "if.labels_none"} {
		controls = append(controls, slices.Repeat(e.all("name", name), 6)...)
	}
	n := controls[r.IntN(len(controls))]
	name, _ := attrOf(n, "name")
	values := []string{"", fmt.Sprint("a", len(e.did))}
	if typed := slices.Concat(typedInto[name], typedInto[name[strings.LastIndex(name, ".")+1:]]); len(typed) > 0 {
		values = append([]string{""}, typed...)
	}
	switch value, _ := attrOf(n, "value"); {
	case n.Data == "button" && mayAdd:
		e.preview(name, value)
	case n.Data == "select":
		values = choices(n)
		fallthrough
	case n.Data != "button":
		e.enter(n, values[r.IntN(len(values))])
	}
}

// complete fills in the blanks of a step or an event that was just chosen.
func (e *editorPage) complete() {
	blanks := []string{"idle", "5d", "do.due", "3d", "do.comment", "c", "do.add_labels", "a", "do.remove_labels", "r", "do.assign", "a", "do.unassign", "u", "do.create.title", "T", "do.turns", "a, b", "do.postpone", "2 days"}
	for i := range 10 {
		blanks = append(blanks, fmt.Sprint("phrase.", i, ".text"), "Word", fmt.Sprint("phrase.", i, ".days"), "3")
	}
	for pair := range slices.Chunk(blanks, 2) {
		if len(e.all("name", pair[0])) > 0 && !e.shown().Has(pair[0]) {
			e.set(pair...)
		}
	}
	for _, name := range []string{"if.labels_all", "if.labels_any", "if.labels_none", "if.assignees", "for", "do.move", "do.lock"} {
		e.removeUnfilled(name)
	}
}

// removeUnfilled presses the buttons that remove the lines whose inputs have a name and are empty.
func (e *editorPage) removeUnfilled(name string) *editorPage {
	for _, input := range slices.Backward(e.all("name", name)) {
		line := input
		for line.Parent != nil && line.Data != "p" {
			line = line.Parent
		}
		isFilled := slices.ContainsFunc(slices.Collect(slices.Chunk(formValues(line), 2)), func(pair []string) bool {
			return pair[0] == name && strings.TrimSpace(pair[1]) != ""
		})
		for n := range line.Descendants() {
			if value, _ := attrOf(n, "value"); !isFilled && strings.HasPrefix(value, "drop."+name) {
				e.preview("press", value)
			}
		}
	}
	return e
}

// lookThroughMenu chooses other entries of a menu, and then the first one again.
func (e *editorPage) lookThroughMenu(r *rand.Rand) {
	name := []string{"event", "event", "bot", "on.board", "days", "spend"}[r.IntN(6)]
	was, shown, spec := e.shown().Get(name), e.shown(), e.yaml()
	if was == "" || len(e.all("name", "on.board")) == 0 && name == "on.board" {
		return
	}
	for range 2 {
		others := slices.DeleteFunc(choices(e.all("name", name)[0]), func(value string) bool { return value == "" })
		e.set(name, others[r.IntN(len(others))])
	}
	e.set(name, was)
	require.Equal(e.t, spec, e.yaml(), e.did)
	require.Equal(e.t, shown, e.shown(), e.did)
}

// richTriggers together set every field. Their board is plan.
var richTriggers = []string{
	`"bot":"coder","on":{"board":"plan","to":"ready","actors":["mona"]},"if":{"labels_all":["deploy"],"labels_none":["wip"]},"when":"card.title != \"\"",` +
		`"wait_for_blockers":true,"approve":true,"order":"card","on_leave":"stop","outsiders":"ignore","max_per_card":2,"max_per_minute":9,"args":{"task":"\nFix\n","empty":""},` +
		`"then":{"started":{"move":"review"},"succeeded":{"comment":" Done ","add_labels":["a, b"],"create":{"title":"Next","labels":["n"]}},"failed":{"assign":["mona"]}}`,
	`"bot":"coder","on":{"board":"plan"},"if":{"columns":["ready","review"],"labels_all":["a","b"],"labels_any":["c","d"],"assignees":["mona"]},"consume":["a","c"],"rank":3,"for":"3d"`,
	`"bot":"coder","on":{"board":"plan","from":"review","sources":["board"]},"if":{"columns":["ready"]},"mode":"promote","to_column":"review","vars":{"old":"1"}`,
	`"bot":"coder","on":{"board":"plan","kinds":["pull_request.changes_requested","pull_request.checks_failed","pull_request.conflicted"]},"if":{"columns":["review"]},"rounds":3,"outsiders":"hold"`,
	`"bot":"coder","on":{"kinds":["pull_request.checks_failed","pull_request.conflicted"]},"if":{"labels_any":["x"]},"rounds":2,"disabled":true`,
	`"on":{"board":"plan","command":"ship"},"max_per_card":5,"do":{"move":"review","remove_labels":["x"],"unassign":["mona"],"create":{"title":"T","body":"B","column":"ready","links":["x:1"]}}`,
	`"bot":"implementer","on":{"schedule":"5 7,19 * * 1","zone":"Europe/Berlin"},"missed":"skip","overlap":"queue","max_per_card":3`,
	`"on":{"kinds":["ci.failed"]},"do":{"create":{"board":"plan","title":"${event.data.job} failed"}}`,
}

// editorSite has the board plan, alone or beside another, and the bots coder, channel and implementer.
func editorSite(t *testing.T, boards int) (*site, *visitor) {
	t.Helper()
	s := setup(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	v.post(t, "/w/acme/bots/new", "kind", "pull", "name", "coder")
	v.post(t, "/w/acme/bots/new", "kind", "slack", "name", "channel", "url", "https://slack.example/hook")
	v.post(t, "/w/acme/new-board", "name", "plan", "columns", "Ready, Review, Done")
	if boards == 1 {
		require.NoError(t, s.Mem.Boards().Delete(t.Context(), "acme", "issues", 1))
	}
	for i, spec := range richTriggers {
		s.do(t, token, http.MethodPost, "/subscriptions", fmt.Sprintf(`{"name":"rich-%d",%s}`, i, spec), nil)
	}
	return s, v
}

// After any sequence of edits, the saved trigger is the one that the page showed: in its controls, which
// the page of the saved trigger must repeat, and as YAML.
func TestEditor_SavesWhatItShows(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for boards := 1; boards <= 2; boards++ {
		t.Run(fmt.Sprint(boards, " boards"), func(t *testing.T) {
			tier.SoakUnless(t, boards == 2)
			t.Parallel()
			s, v := editorSite(t, boards)
			token := s.token(t, trigger.RoleEditor)
			const sequences = 30
			specs := slices.Clone(richTriggers)
			for _, c := range ordinaryTriggers {
				specs = append(specs, c.spec)
			}
			saves := 0
			for seed := range uint64(sequences) {
				r := rand.New(rand.NewPCG(seed, uint64(boards)))
				name := fmt.Sprint("seed-", seed)
				var e *editorPage
				if i := int(seed) % (len(specs) + 2); i < len(specs) {
					s.do(t, token, http.MethodPost, "/subscriptions", fmt.Sprintf(`{"name":%q,%s}`, name, specs[i]), nil)
					e = v.edit(t, name)
				} else {
					e = v.edit(t, "new").set("name", name, "bot", "coder", "if.labels_all", "go")
				}
				for range r.IntN(9) {
					e.changeAny(r, true)
					e.preview()
				}
				e.complete()
				e.lookThroughMenu(r)
				if e.savesWhatItShows(s, r, name) {
					saves++
				}
				s.Send(t, token, http.MethodDelete, "/v1/tenants/acme/subscriptions/"+name, "", "")
			}
			require.Greater(t, saves, sequences/2, "most sequences must end in a valid trigger")
		})
	}
}

// savesWhatItShows saves, sometimes right after an edit that had no preview, and checks the result.
func (e *editorPage) savesWhatItShows(s *site, r *rand.Rand, name string) (saved bool) {
	displayed := e.yaml()
	if r.IntN(2) == 0 {
		e.changeAny(r, false)
		displayed = ""
	}
	// The checkbox stands for a line of the sentence.
	if last := e.did[len(e.did)-1]; strings.HasPrefix(last, "people_only") {
		e.preview()
	}
	shown := e.shown()
	if !e.save() {
		displayed = e.yaml()
		if shown = e.shown(); !e.save() { // the first refusal may only have asked for a look
			require.NotEmpty(e.t, e.all("class", "error"), e.did)
			return false
		}
	}
	spec := s.savedTrigger(e.t, name)
	if displayed != "" {
		text, err := (apply.Subscription{Named: config.Named{Name: name}, SubscriptionSpec: spec}).YAML()
		require.NoError(e.t, err)
		require.Equal(e.t, displayed, text, e.did)
	}
	if shown.Get("spend") == "" {
		require.Empty(e.t, spec.Consume, e.did)
	}
	if shown.Get("days") == otherTimes {
		require.Equal(e.t, shown.Get("on.schedule"), spec.On.Schedule, e.did)
	}
	again := e.v.edit(e.t, name).shown()
	spellOutShortcut(shown)
	// These choices have several spellings, or an empty one that stands for an automatic value.
	other := shown.Get("days") == otherTimes
	for field, skip := range map[string]bool{
		"bot": spec.Do != nil, "spend": true, "days": other, "time": other, "minute": other, "month_day": other, "weekday": other, "on.schedule": other, "outsiders": !shown.Has("outsiders"),
		"on.zone": !shown.Has("on.zone"), "on.board": len(e.all("name", "on.board")) == 0, "do.create.board": !shown.Has("do.create.board"),
	} {
		if skip {
			shown.Del(field)
			again.Del(field)
		}
	}
	for _, values := range []url.Values{shown, again} {
		slices.Sort(values["arg"])
		slices.Sort(values["value"])
	}
	require.Equal(e.t, shown, again, e.did)
	return true
}

// A save that changes nothing keeps everything, and the page names what it has no input for.
func TestEditor_KeepsWhatItCannotShow(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s, v := editorSite(t, 2)
	for i := range richTriggers {
		name := fmt.Sprint("rich-", i)
		was, e := s.savedTrigger(t, name), v.edit(t, name)
		require.Equal(t, i == 2, strings.Contains(e.page.Body, "can only be edited in YAML"), name)
		require.True(t, e.save(), name)
		require.Equal(t, was, s.savedTrigger(t, name))

		require.True(t, v.edit(t, "new?copy="+name).save(), name)
		was.Disabled = false
		require.Equal(t, was, s.savedTrigger(t, name+"-copy"))
	}
	require.Contains(t, textOf(v.edit(t, "rich-2").doc), `kept: if.columns: ["ready"], mode: promote, on.sources: ["board"], to_column: review, vars.old: 1`)
	require.Equal(t, new(5), s.savedTrigger(t, "rich-5").MaxPerCard)
}

func TestEditor_RemovedStaysRemovedAndHiddenComesBack(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s, v := editorSite(t, 2)
	want := s.savedTrigger(t, "rich-0")
	e := v.edit(t, "rich-0").set("if.labels_none", "").removeUnfilled("if.labels_none").set("bot", noBot+"move", "bot", "coder", "on.board", "issues", "on.board", "plan", "event", "schedule")
	require.NotContains(t, e.yaml(), "deploy")
	require.True(t, e.set("event", "enters").save())
	want.If.LabelsNone = nil
	require.Equal(t, want, s.savedTrigger(t, "rich-0"))

	require.True(t, v.edit(t, "new").set("name", "any", "if.labels_all", "bug", "event", "enters", "bot", "coder").save())
	require.Equal(t, []tracker.Kind{tracker.KindCreated, tracker.KindMoved}, s.savedTrigger(t, "any").On.Kinds)
	v.get(t, "/w/acme/triggers").shows(t, "with bug enters a column")

	e = v.edit(t, "rich-0")
	e.enter(e.all("name", "event")[0], "schedule")
	require.False(t, e.save(), "without a script, the page has not shown the schedule yet")
	require.Contains(t, e.page.Body, "Check them, then save again")
	require.Equal(t, want, s.savedTrigger(t, "rich-0"))
	require.True(t, e.set("days", otherTimes, "on.schedule", "1 2 3 * *", "then.succeeded.create.board", "plan").save())
	require.Equal(t, "1 2 3 * *", s.savedTrigger(t, "rich-0").On.Schedule)
}

func TestEditor_ShowsOnlyRowsThatApply(t *testing.T) {
	t.Parallel()
	_, v := editorSite(t, 1)
	e := v.edit(t, "new").set("bot", "coder")
	has := func(name string) bool { return len(e.all("name", name)) > 0 }
	require.Equal(t, []bool{false, false, true, true}, []bool{has("rank"), has("rounds"), has("max_per_card"), has("on_leave")})
	e.set("if.labels_all", "go", "spend", "*", "event", "revise")
	require.Equal(t, []bool{true, true, false}, []bool{has("rank"), has("rounds"), has("for")})
	require.Contains(t, e.yaml(), "rounds: 3")
	e.set("event", "schedule")
	require.NotContains(t, e.page.Body, "per card")
	e.set("event", "custom", "bot", noBot+"comment")
	require.NotRegexp(t, `class="error"[^>]*><svg`, e.page.Body, "nothing is red before anything is typed")
	require.Contains(t, e.set("on.kinds", "ci.red").page.Body, `href="/w/acme/new-webhook?kind=ci.red"`)
	require.False(t, e.save())
	require.Contains(t, e.page.Body, "Complete the action.")
}

func TestTriggers_SearchAndBoardFilter(t *testing.T) {
	t.Parallel()
	_, v := editorSite(t, 2)
	for query, want := range map[string]string{"text=DEPLOY+coder": "0", "text=rich-6": "6", "text=done+next": "0", "board=issues": "47", "board=issues&text=rounds": "4", "text=nothing": ""} {
		var got strings.Builder
		body := v.get(t, "/w/acme/triggers?"+query).Body
		for i := range richTriggers {
			if strings.Contains(body, fmt.Sprint(`"named">rich-`, i)) {
				fmt.Fprint(&got, i)
			}
		}
		require.Equal(t, want, got.String(), query)
		require.NotContains(t, body, "No triggers yet")
	}
	v.get(t, "/w/acme/triggers").shows(t, "blockers are finished + 3 actions",
		"gets a request for changes, fails its checks or has a merge conflict, launch coder for up to 3 rounds")
}
