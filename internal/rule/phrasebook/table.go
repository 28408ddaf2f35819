// Package phrasebook has the expressions that people can write and read in words. One table of phrases both writes and
// reads `when`, so a trigger stores nothing but CEL. The sentence, the caption, the editor and the templates use it.
package phrasebook

import "slices"

// ID names a phrase in forms.
type ID string

// The phrases.
const (
	Title        ID = "title"
	Body         ID = "body"
	EmptyBody    ID = "empty-body"
	Comment      ID = "comment"
	CommentEdit  ID = "comment-edit"
	AddedLabel   ID = "added-label"
	RemovedLabel ID = "removed-label"
	Assigned     ID = "assigned"
	Unassigned   ID = "unassigned"
	Label        ID = "label"
	LabelPrefix  ID = "label-prefix"
	AnyLabel     ID = "any-label"
	AnyAssignee  ID = "any-assignee"
	Overdue      ID = "overdue"
	DueWithin    ID = "due-within"
	DueIn        ID = "due-in"
	AnyDue       ID = "any-due"
	DueChanged   ID = "due-changed"
	Older        ID = "older"
	Finished     ID = "finished"
	OpenPull     ID = "open-pull"
	FromRun      ID = "from-run"
	Locked       ID = "locked"
	Draft        ID = "draft"
	Merged       ID = "merged"
	Base         ID = "base"
	Larger       ID = "larger"
	AnyFile      ID = "any-file"
	AllFiles     ID = "all-files"
	Repository   ID = "repository"
	Milestone    ID = "milestone"
	AnyMilestone ID = "any-milestone"
	Type         ID = "type"
	AnyType      ID = "any-type"
	Priority     ID = "priority"
	AnyPriority  ID = "any-priority"
	Person       ID = "person"
	Author       ID = "author"
	Outsider     ID = "outsider"
)

// OwnPullTopic is the topic of the phrases about a card that is a pull request.
const OwnPullTopic = "pull request"

// Takes says what a phrase asks for.
type Takes int

// What phrases ask for. All but Days and Lines are lists, of which one entry has to match.
const (
	Nothing Takes = iota
	Texts
	Labels
	People
	Patterns
	Days
	Lines
)

// Words has a text for a phrase, and one for its negation. {} stands for the value.
type Words struct{ Is, IsNot string }

// Of returns the text for the phrase or for its negation.
func (w Words) Of(not bool) string {
	if not {
		return w.IsNot
	}
	return w.Is
}

// Phrase is a row of the table.
type Phrase struct {
	ID ID
	// Topic groups the phrases that can replace each other in the editor.
	Topic string
	Takes Takes
	// Clause has a verb, and ends with the value. Attribute follows "a card" in a caption.
	Clause, Attribute Words
	// Listed says that the editor's menu has the phrase, and ListedNot that it has the negation instead.
	Listed, ListedNot bool

	needs Scope
	// source is the expression, with these holes:
	//
	//	TEXT   a value as fold returns it
	//	NAME   a value as it was typed, because `in` folds it or its case counts
	//	FOLDED a value that is already folded, because a pattern has to be a literal
	//	HOURS  the days, as a duration
	//	LINES  the number of lines
	//	ZONE   the time zone
	source string
	// wildcard replaces the source for a value that is a pattern.
	wildcard string
	// negation replaces the source with a ! before it.
	negation string
	// simpler is read like source. It is how people and earlier versions write the phrase.
	simpler string
	// overFiles is the macro that applies the source to each changed path, which the source calls f.
	overFiles string
}

const (
	repository = `fold(card.external.repo)`
	today      = `date(event.at, "%F", ZONE)`
	// someDay counts from midnight in UTC, so that a change of the clocks can't shift the date.
	someDay        = `date(timestamp(date(event.at, "%FT00:00:00Z", ZONE)) + duration(HOURS), "%F", "UTC")`
	simplerSomeDay = `date(event.at + duration(HOURS), "%F", ZONE)`
)

var table = []Phrase{
	{
		ID: Title, Topic: "text", Takes: Texts, Listed: true, needs: card, source: `fold(card.title).contains(TEXT)`,
		Clause: Words{"its title contains {}", "its title does not contain {}"}, Attribute: Words{"with {} in its title", "without {} in its title"},
	},
	{
		ID: Body, Topic: "text", Takes: Texts, Listed: true, needs: body, source: `fold(card.body).contains(TEXT)`,
		Clause: Words{"its description contains {}", "its description does not contain {}"}, Attribute: Words{"that mentions {}", "that does not mention {}"},
	},
	{
		ID: EmptyBody, Topic: "text", Listed: true, needs: body, source: `card.body.trim() == ""`, negation: `card.body.trim() != ""`,
		Clause: Words{"its description is empty", "its description is not empty"}, Attribute: Words{"without a description", "with a description"},
	},
	{
		// With trim, an evaluation pays for the real comment. The estimate for the longest one would reject a few words.
		ID: Comment, Topic: "text", Takes: Texts, Listed: true, needs: comment,
		source: `fold(event.comment.text.trim()).contains(TEXT)`, simpler: `fold(event.comment.text).contains(TEXT)`,
		Clause: Words{"the comment contains {}", "the comment does not contain {}"}, Attribute: Words{"saying {}", "not saying {}"},
	},
	{
		ID: AddedLabel, Topic: "labels", Takes: Labels, Listed: true, needs: addsLabels, source: `NAME in event.added`,
		Clause: Words{"the added label is {}", "the added label is not {}"}, Attribute: Words{"that gets {}", "that does not get {}"},
	},
	{
		ID: RemovedLabel, Topic: "labels", Takes: Labels, Listed: true, needs: removesLabels, source: `NAME in event.removed`,
		Clause: Words{"the removed label is {}", "the removed label is not {}"}, Attribute: Words{"that loses {}", "that does not lose {}"},
	},
	{
		ID: Assigned, Topic: "assignees", Takes: People, Listed: true, needs: addsPeople, source: `NAME in event.added`,
		Clause: Words{"the new assignee is {}", "the new assignee is not {}"}, Attribute: Words{"that gets {}", "that does not get {}"},
	},
	{
		ID: Unassigned, Topic: "assignees", Takes: People, Listed: true, needs: removesPeople, source: `NAME in event.removed`,
		Clause: Words{"the removed assignee is {}", "the removed assignee is not {}"}, Attribute: Words{"that loses {}", "that does not lose {}"},
	},
	{
		ID: Label, Topic: "labels", Takes: Labels, needs: card, source: `NAME in card.labels`,
		Clause: Words{"it has the label {}", "it does not have the label {}"}, Attribute: Words{"with {}", "without {}"},
	},
	{
		// With trim, an evaluation pays for the real labels. The estimate for the largest card would reject three prefixes.
		ID: LabelPrefix, Topic: "labels", Takes: Texts, Listed: true, needs: card,
		source: `card.labels.exists(l, fold(l.trim()).startsWith(TEXT))`, simpler: `card.labels.exists(l, fold(l).startsWith(TEXT))`,
		Clause: Words{"one of its labels starts with {}", "none of its labels starts with {}"}, Attribute: Words{"with a {} label", "without a {} label"},
	},
	{
		ID: AnyLabel, Topic: "labels", ListedNot: true, needs: card, source: `has(card.labels)`,
		Clause: Words{"it has any label", "it has no labels"}, Attribute: Words{"with a label", "without labels"},
	},
	{
		ID: AnyAssignee, Topic: "assignees", ListedNot: true, needs: card, source: `has(card.assignees)`,
		Clause: Words{"someone is assigned", "nobody is assigned"}, Attribute: Words{"with an assignee", "without an assignee"},
	},
	{
		ID: Overdue, Topic: "dates", Listed: true, needs: clock, source: `has(card.due) && card.due < ` + today, simpler: `card.due < ` + today,
		Clause: Words{"it is overdue", "it is not overdue"}, Attribute: Words{"that is overdue", "that is not overdue"},
	},
	{
		ID: DueWithin, Topic: "dates", Takes: Days, Listed: true, needs: clock,
		source: `card.due >= ` + today + ` && card.due <= ` + someDay, simpler: `card.due >= ` + today + ` && card.due <= ` + simplerSomeDay,
		Clause: Words{"it is due within {}", "it is not due within {}"}, Attribute: Words{"due within {}", "not due within {}"},
	},
	{
		ID: DueIn, Topic: "dates", Takes: Days, Listed: true, needs: clock, source: `card.due == ` + someDay, simpler: `card.due == ` + simplerSomeDay,
		Clause: Words{"it is due in exactly {}", "it is not due in exactly {}"}, Attribute: Words{"due in exactly {}", "not due in exactly {}"},
	},
	{
		ID: AnyDue, Topic: "dates", ListedNot: true, needs: card, source: `has(card.due)`,
		Clause: Words{"it has a due date", "it has no due date"}, Attribute: Words{"with a due date", "without a due date"},
	},
	{
		ID: DueChanged, Topic: "dates", Listed: true, needs: edit, source: `card.due != event.before.due`, negation: `card.due == event.before.due`,
		simpler: `event.before.due != card.due`,
		Clause:  Words{"its due date changes", "its due date stays the same"}, Attribute: Words{"with a changed due date", "with an unchanged due date"},
	},
	{
		ID: Older, Topic: "dates", Takes: Days, Listed: true, needs: clock, source: `card.created_at < event.at - duration(HOURS)`,
		Clause: Words{"it is older than {}", "it is not older than {}"}, Attribute: Words{"older than {}", "not older than {}"},
	},
	{
		ID: Finished, Topic: "state", ListedNot: true, needs: card, source: `card.finished`,
		Clause: Words{"it is finished", "it is open"}, Attribute: Words{"that is finished", "that is open"},
	},
	{
		ID: OpenPull, Topic: "pulls", ListedNot: true, needs: card, source: `card.open_pull_requests > 0`, negation: `card.open_pull_requests == 0`,
		Clause: Words{"a pull request is open", "no pull request is open"}, Attribute: Words{"with an open pull request", "without an open pull request"},
	},
	{
		ID: FromRun, Topic: "pulls", Listed: true, needs: pull, source: `event.notice.from_run`,
		Clause:    Words{"a bot’s run opened the pull request", "no bot’s run opened the pull request"},
		Attribute: Words{"from a bot’s run", "not from a bot’s run"},
	},
	{
		ID: Locked, Topic: "state", ListedNot: true, needs: card, source: `card.locked`,
		Clause: Words{"it is locked", "it is not locked"}, Attribute: Words{"that is locked", "that is not locked"},
	},
	{
		ID: AnyFile, Topic: OwnPullTopic, Takes: Patterns, Listed: true, needs: files, source: `glob(f, NAME)`, overFiles: "exists",
		Clause: Words{"a changed file matches {}", "no changed file matches {}"}, Attribute: Words{"that changes {}", "that does not change {}"},
	},
	{
		ID: AllFiles, Topic: OwnPullTopic, Takes: Patterns, Listed: true, needs: files, source: `glob(f, NAME)`, overFiles: "all",
		Clause: Words{"all changed files match {}", "not all changed files match {}"}, Attribute: Words{"that only changes {}", "that changes more than {}"},
	},
	{
		ID: Draft, Topic: OwnPullTopic, ListedNot: true, needs: card, source: `card.pull_request.draft`,
		Clause: Words{"it is a draft", "it is not a draft"}, Attribute: Words{"that is a draft", "that is not a draft"},
	},
	{
		ID: Merged, Topic: OwnPullTopic, Listed: true, needs: card, source: `card.pull_request.merged`,
		Clause: Words{"it is merged", "it is not merged"}, Attribute: Words{"that is merged", "that is not merged"},
	},
	{
		ID: Base, Topic: OwnPullTopic, Takes: Texts, Listed: true, needs: card,
		source: `card.pull_request.base == NAME`, wildcard: `glob(card.pull_request.base, NAME)`,
		Clause: Words{"its base branch is {}", "its base branch is not {}"}, Attribute: Words{"for {}", "not for {}"},
	},
	{
		ID: Larger, Topic: OwnPullTopic, Takes: Lines, Listed: true, needs: card, source: `card.pull_request.additions + card.pull_request.deletions > LINES`,
		Clause: Words{"it changes more than {}", "it changes at most {}"}, Attribute: Words{"of more than {}", "of at most {}"},
	},
	{
		ID: Repository, Topic: "repository", Takes: Texts, Listed: true, needs: card,
		source: repository + ` == TEXT`, wildcard: `glob(` + repository + `, FOLDED)`,
		Clause: Words{"its repository is {}", "its repository is not {}"}, Attribute: Words{"of {}", "outside {}"},
	},
	planning(Milestone), planned(AnyMilestone, Milestone),
	planning(Type), planned(AnyType, Type),
	planning(Priority), planned(AnyPriority, Priority),
	{
		ID: CommentEdit, Topic: "activity", needs: actor, source: `event.notice.name == "edited comment"`,
		Clause: Words{"a comment was edited", "no comment was edited"}, Attribute: Words{"with an edited comment", "without an edited comment"},
	},
	{
		ID: Person, Topic: "actor", Listed: true, needs: actor, source: `actor.kind == "human"`, negation: `actor.kind != "human"`,
		Clause: Words{"a person did it", "no person did it"}, Attribute: Words{"by a person", "not by a person"},
	},
	{
		ID: Author, Topic: "actor", Listed: true, needs: actor, source: `actor.kind == "human" && actor.login == card.author`,
		Clause: Words{"the card’s author did it", "the card’s author did not do it"}, Attribute: Words{"by its author", "not by its author"},
	},
	{
		ID: Outsider, Topic: "actor", Listed: true, needs: actor, source: `!actor.trusted`, negation: `actor.trusted`,
		Clause: Words{"an outsider did it", "no outsider did it"}, Attribute: Words{"by an outsider", "not by an outsider"},
	},
}

// planning returns the phrase that compares one of the tracker's fields, which is named like the phrase.
func planning(id ID) Phrase {
	field := string(id)
	return Phrase{
		ID: id, Topic: field, Takes: Texts, Listed: true, needs: card, source: "fold(card." + field + ") == TEXT",
		Clause:    Words{"its " + field + " is {}", "its " + field + " is not {}"},
		Attribute: Words{"with the " + field + " {}", "without the " + field + " {}"},
	}
}

// planned returns the phrase that tests whether such a field is set.
func planned(id, of ID) Phrase {
	field := string(of)
	return Phrase{
		ID: id, Topic: field, needs: card, source: "has(card." + field + ")",
		Clause: Words{"it has a " + field, "it has no " + field}, Attribute: Words{"with a " + field, "without a " + field},
	}
}

// All returns the table, which the caller must not change.
func All() []Phrase { return table }

// Named returns a phrase, or nil.
func Named(id ID) *Phrase {
	if i := slices.IndexFunc(table, func(p Phrase) bool { return p.ID == id }); i >= 0 {
		return &table[i]
	}
	return nil
}
