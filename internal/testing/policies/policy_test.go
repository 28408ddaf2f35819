package policies

import (
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/web/gallery"
)

// These replace the waits of 60 and 7 days, because a server's loops also run in virtual time.
const (
	warnAfter  = 120 * time.Second
	closeAfter = 60 * time.Second
)

// policy is some files for the board team, what people do under them, and the model of their triggers.
type policy struct {
	name  string
	files []string
	edits []step
	// rare has stories for the changes and activities that few generated stories have.
	rare []story

	// replies has the triggers for comments, and greetings those for new issues.
	replies   map[string]func(comment *moment, issue facts) bool
	greetings map[string]condition
	// changes has the event triggers that fire when a condition becomes true, and states the state triggers.
	changes, states map[string]condition
	timers          map[string]timer
	// deeds has what each trigger does.
	deeds map[string]deed
	// ends must hold when all has settled.
	ends map[string]condition
}

type condition func(facts) bool

// timer is a trigger with idle, whose action ends its condition.
type timer struct {
	wait  time.Duration
	holds condition
	// warning, if set, is a label that any activity must have removed.
	warning string
}

// is returns the condition that an issue has all of the facts, and none of those that begin with "no ".
func is(terms ...string) condition {
	return func(f facts) bool {
		for _, term := range terms {
			if fact, negated := strings.CutPrefix(term, "no "); f[fact] == negated {
				return false
			}
		}
		return true
	}
}

// labels are all that the policies use.
var labels = []string{
	"urgent", "approved", "needs info", "stale", "pinned", "confirmed", "bug", "feature", "needs-type", "high", "low", "needs-owner",
	"waiting", "attention",
}

var unassigned = is("no @mona", "no @writer")

func templateFiles() (files []string) {
	people := strings.NewReplacer("'ana'", "'mona'", "'bo'", "'writer'", "octocat", writer)
	for _, template := range gallery.All() {
		if !slices.Contains([]string{"label-paths", "stale-pulls", "lock"}, template.Name) {
			files = append(files, people.Replace(template.File))
		}
	}
	return files
}

// templates has the gallery's rules for open issues. Its schedules are not due during a scene.
var templates = &policy{
	name:  "all templates",
	files: templateFiles(),
	edits: []step{
		{by: mona, does: "+confirmed | -confirmed"},
		{by: mona, does: "+urgent | -urgent"},
		{by: mona, does: "ask, +stale | -stale"},
		{by: mona, does: "ask, +needs info"},
		{by: writer, does: "+pull"},
		{by: mona, does: "+approved | -approved"},
		{by: mona, does: "+pinned | -pinned"},
		{by: mona, does: "+review"},
	},
	rare: []story{
		{{after: 3 * later, by: writer, does: opens}, {after: later, by: mona, does: "-@writer, +review"}},
		{{after: 4 * later, by: writer, does: opens}, {after: later, by: mona, does: "+needs info"}, {after: warnAfter + 3*closeAfter, by: writer, does: comments}},
		{{after: 5 * later, by: writer, does: opens}, {after: later, by: mona, does: "+needs info"}, {after: warnAfter + 3*closeAfter, by: mona, does: "-closed"}},
	},
	replies: map[string]func(*moment, facts) bool{
		"needs-info":      func(c *moment, _ facts) bool { return c.byAuthor },
		"needs-info-late": func(c *moment, f facts) bool { return c.byAuthor && f["needs info"] && f[dropped] },
	},
	greetings: map[string]condition{"crashes": is(), "take-turns": unassigned},
	changes:   map[string]condition{"urgent": is("urgent"), "review": is(review), "deploy": is(closed, "no dropped")},
	states:    map[string]condition{"approved": is("approved", "no closed")},
	timers: map[string]timer{
		"stale":       {wait: warnAfter, holds: is("no stale", "no pinned", "no pull", "no closed")},
		"stale-close": {wait: closeAfter, holds: is("stale", "no pinned", "no pull", "no closed"), warning: "stale"},
	},
	deeds: map[string]deed{
		"urgent":      {bot: "slack", message: "Urgent: Crash"},
		"approved":    {move: "ready", holdsOutsiders: true},
		"crashes":     {add: []string{"bug"}},
		"take-turns":  {rota: []string{"@mona", "@writer"}},
		"review":      {add: []string{"@writer"}, comment: " have tests and docs?"},
		"needs-info":  {remove: []string{"needs info"}},
		"stale":       {add: []string{"stale"}, comment: "Inactive for 60 days. Reply within a week to keep it open."},
		"stale-clear": {remove: []string{"stale"}},
		"stale-close": {move: "dropped"},
		"deploy":      {bot: "deploy", holdsOutsiders: true},

		"needs-info-edited":   {remove: []string{"needs info"}},
		"needs-info-late":     {move: "todo"},
		"needs-info-reopened": {remove: []string{"needs info"}},
	},
}

var untyped = is("no bug", "no feature")

var families = &policy{
	name: "label families",
	files: []string{activityFile, `
triggers:
  - name: needs-type
    on: {board: team}
    if: {labels_none: [bug, feature]}
    outsiders: allow
    do: {add_labels: [needs-type], comment: Please add a type.}
  - name: typed
    on: {board: team}
    if: {labels_all: [needs-type], labels_any: [bug, feature]}
    outsiders: allow
    do: {remove_labels: [needs-type]}
  - name: high
    on: {board: team}
    if: {labels_all: [high]}
    outsiders: allow
    do: {remove_labels: [low]}
  - name: low
    on: {board: team}
    if: {labels_all: [low]}
    outsiders: allow
    do: {remove_labels: [high]}
  - name: needs-owner
    on: {board: team}
    if: {labels_all: [bug]}
    when: "!has(card.assignees)"
    outsiders: allow
    do: {add_labels: [needs-owner], comment: "Who takes this bug?"}
  - name: owned
    on: {board: team}
    if: {labels_all: [needs-owner]}
    when: has(card.assignees)
    outsiders: allow
    do: {remove_labels: [needs-owner]}
  - name: roadmap
    on: {board: team, kinds: [card.created, card.labeled]}
    if: {labels_all: [feature]}
    outsiders: allow
    do: {comment: See the roadmap.}`},
	edits: []step{
		{by: mona, does: "-bug, +feature | -feature, +bug | +bug"},
		{by: mona, does: "+low, -high | +high, -low | +high"},
		{by: writer, does: "+feature, -bug | +bug, -feature | +feature"},
		{by: mona, does: "-bug | -feature | +bug, +@writer"},
		{by: writer, does: "+high | +low"},
		{by: mona, does: "-high, +low | -low, +high | +low"},
		{by: writer, does: "-@writer | +@writer"},
	},
	rare: []story{
		eachActivity(),
		{{after: time.Minute, by: writer, does: "open, +bug, +low"}, {after: later, by: mona, does: "+high"}, {after: later, by: mona, does: "+low"}},
	},
	changes: map[string]condition{"roadmap": is("feature")},
	states: map[string]condition{
		"needs-type":  untyped,
		"typed":       func(f facts) bool { return f["needs-type"] && !untyped(f) },
		"high":        is("high"),
		"low":         is("low"),
		"needs-owner": func(f facts) bool { return f["bug"] && unassigned(f) },
		"owned":       func(f facts) bool { return f["needs-owner"] && !unassigned(f) },
	},
	deeds: map[string]deed{
		"needs-type":  {add: []string{"needs-type"}, comment: "Please add a type."},
		"typed":       {remove: []string{"needs-type"}},
		"high":        {remove: []string{"low"}},
		"low":         {remove: []string{"high"}},
		"needs-owner": {add: []string{"needs-owner"}, comment: "Who takes this bug?"},
		"owned":       {remove: []string{"needs-owner"}},
		"roadmap":     {comment: "See the roadmap."},
		"active":      {bot: "log"},
		"paused":      {bot: "log"},
	},
	ends: map[string]condition{
		"a type or its reminder": func(f facts) bool { return f["needs-type"] == untyped(f) },
		"at most one priority":   func(f facts) bool { return !f["high"] || !f["low"] },
		"no needless reminder":   func(f facts) bool { return !f["needs-owner"] || unassigned(f) },
	},
}

var waitingForAuthor = &policy{
	name: "waiting for the author",
	files: []string{`
triggers:
  - name: asked
    on: {board: team, kinds: [card.commented]}
    if: {columns: [todo]}
    when: actor.kind == "human" && actor.login != card.author && event.comment.text.endsWith("?")
    outsiders: ignore
    do: {add_labels: [waiting], remove_labels: [attention]}
  - name: answered
    on: {board: team, kinds: [card.commented]}
    if: {labels_all: [waiting]}
    when: actor.kind == "human" && actor.login == card.author
    outsiders: allow
    do: {remove_labels: [waiting], add_labels: [attention]}
  - name: reopen
    on: {board: team, kinds: [card.commented]}
    if: {columns: [done, dropped]}
    when: actor.kind == "human" && actor.login == card.author
    outsiders: allow
    do: {move: todo}
  - name: finished
    on: {board: team}
    if: {columns: [done], labels_all: [attention]}
    outsiders: allow
    do: {remove_labels: [attention]}
  - name: no-answer
    on: {board: team}
    if: {labels_all: [waiting], labels_none: [pinned]}
    idle: 60d
    outsiders: allow
    do: {move: done, unassign: [mona, writer], comment: Closed without an answer.}`},
	edits: []step{
		{by: mona, does: asks},
		{by: theAuthor, does: comments},
		{by: mona, does: "comment, +waiting | -waiting"},
	},
	rare: []story{{
		{after: time.Minute, by: writer, does: opens},
		{after: atOnce, by: mona, does: "+@mona, +@writer, +attention, ask"},
		{after: later, by: writer, does: comments},
		{after: later, by: mona, does: "+closed"},
		{after: 2 * later, by: writer, does: comments},
		{after: later, by: mona, does: asks},
	}},
	replies: map[string]func(*moment, facts) bool{
		"asked":    func(c *moment, f facts) bool { return !c.byAuthor && c.verb == asks && !f[closed] },
		"answered": func(c *moment, f facts) bool { return c.byAuthor && f["waiting"] },
		"reopen":   func(c *moment, f facts) bool { return c.byAuthor && f[closed] },
	},
	states: map[string]condition{"finished": is(closed, "no dropped", "attention")},
	timers: map[string]timer{"no-answer": {wait: warnAfter, holds: is("waiting", "no closed")}},
	deeds: map[string]deed{
		"asked":     {add: []string{"waiting"}, remove: []string{"attention"}, holdsAfterEdit: true},
		"answered":  {add: []string{"attention"}, remove: []string{"waiting"}},
		"reopen":    {move: "todo"},
		"finished":  {remove: []string{"attention"}},
		"no-answer": {move: "done", remove: []string{"@mona", "@writer"}, comment: "Closed without an answer."},
	},
}

var policies = []*policy{templates, families, waitingForAuthor}
