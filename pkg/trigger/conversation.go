package trigger

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Limits of the comments in a launch.
const (
	launchCommentsMax      = 20
	launchCommentsMaxBytes = 24 << 10
)

// Conversation is what people have said about a launch's card.
type Conversation struct {
	// Command is set if the event's comment has one.
	Command tracker.Command `json:"command,omitzero"`
	// CommandBy is the author of Command, unless that is a trusted person.
	CommandBy *Author `json:"command_by,omitempty"`
	// Comments are the card's latest comments by trusted people, oldest first.
	Comments []LaunchComment `json:"comments,omitempty"`
	// Answers are the questions that earlier runs of this launch asked, with their answers, oldest first.
	Answers []Reply `json:"answers,omitempty"`
	// Feedback has the reviews, failed checks and conflicts of the card's pull requests.
	Feedback []LaunchFeedback `json:"feedback,omitempty"`
	// Story has these and what else has happened on the card. Only bots of the kind pull get it.
	Story *Story `json:"story,omitempty"`
}

// LaunchComment is a comment in a launch.
type LaunchComment struct {
	ID   string    `json:"id"`
	By   string    `json:"by"`
	At   time.Time `json:"at"`
	Text string    `json:"text"`
	URL  string    `json:"url,omitempty"`
	// Mentions is only in a feed's comment: see tracker.CommentText.
	Mentions *[]string `json:"mentions,omitempty"`
}

// NewConversation returns the conversation for the row's launch, given its card's comments.
func NewConversation(row *Effect, comments []tracker.Comment) Conversation {
	c := Conversation{Command: row.Event.ParseCommand(), Answers: row.Answers()}
	e := &row.Event
	if outsider := e.Account.Presumed == tracker.Outsider; c.Command.Name != "" && (outsider || e.Actor.Kind != tracker.ActorHuman) {
		c.CommandBy = &Author{Name: AuthorName(e.Actor), Outsider: outsider}
	}
	room := launchCommentsMaxBytes
	for _, comment := range slices.Backward(comments) {
		if !comment.ByTrustedPerson() {
			continue
		}
		if room -= len(comment.Body); room < 0 || len(c.Comments) == launchCommentsMax {
			break
		}
		c.Comments = append(c.Comments, LaunchComment{ID: comment.ID, By: AuthorName(comment.Actor), At: comment.At, Text: comment.Body, URL: comment.URL})
	}
	slices.Reverse(c.Comments)
	return c
}

// AuthorName returns what a run calls the author of a comment.
func AuthorName(a tracker.Actor) string { return cmp.Or(a.Name, a.ID) }

// ParseCommand returns the command of the event's comment; the zero value if there is none. Of several, it is
// the one that Commanded names, or else the first.
func (e *Event) ParseCommand() tracker.Command {
	commands := e.ParseCommands()
	if len(commands) == 0 {
		return tracker.Command{}
	}
	return commands[max(0, slices.IndexFunc(commands, func(c tracker.Command) bool { return c.Name == e.Commanded }))]
}

// ParseCommands returns all commands of the event's comment. A machine's comment must start with its command
// literally, so that the texts that it quotes start nothing.
func (e *Event) ParseCommands() []tracker.Command {
	switch {
	case e.Comment == nil:
		return nil
	case e.Actor.Kind == tracker.ActorHuman:
		return tracker.TypedCommands(e.Comment.Text)
	}
	if command := tracker.ParseCommand(e.Comment.Text); command.Name != "" {
		return []tracker.Command{command}
	}
	return nil
}

// forCommand returns the event as a subscription with that command, which may be empty, sees it.
func (e *Event) forCommand(command string) *Event {
	if command == "" {
		return e
	}
	event := *e
	event.Commanded = tracker.CommandName(command)
	return &event
}
