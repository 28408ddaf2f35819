package trigger

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

var storyStart = time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)

func storyAt(ms int) time.Time { return storyStart.Add(time.Duration(ms) * time.Millisecond) }

func monaWrote(id string, ms int, text string) tracker.Comment {
	return tracker.Comment{ID: id, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, At: storyAt(ms), Body: text}
}

// One poll delivers an answer and its correction, long after both were written.
func TestTranscript_ACorrectionFollowsItsAnswer(t *testing.T) {
	t.Parallel()
	comments := []tracker.Comment{monaWrote("1", 1000, "main"), monaWrote("2", 1000, "sorry, develop")}
	row := &Effect{Run: &Run{Replies: []Reply{{ID: "1", By: "mona", At: storyAt(15000), Text: "main", Question: "Which branch?\n\n- main\n- develop"}}}}
	const want = "You asked: Which branch?\n>\n> - main\n> - develop\nAnswer by mona:\n> main\n\nComment by mona:\n> sorry, develop"
	conversation := NewConversation(row, comments)
	require.Equal(t, want, conversation.Transcript())
	conversation.Story = NewStory(row, &tracker.Card{}, comments, []Effect{*row})
	require.Equal(t, want, conversation.Transcript())
}

// A tracker that tells only the second dates a quick comment before the result that it follows.
func TestStory_OrdersWithinASecond(t *testing.T) {
	t.Parallel()
	comment := monaWrote("1", 1000, "Thanks")
	comment.ReceivedAt = storyAt(1800)
	earlier := Effect{BotID: "coder", Run: &Run{Text: "Done", Steps: []RunStep{{State: RunSucceeded, At: storyAt(1500)}}}}
	story := NewStory(&Effect{}, &tracker.Card{}, []tracker.Comment{comment}, []Effect{earlier})
	require.Equal(t, "A run of coder succeeded:\n> Done\n\nComment by mona:\n> Thanks", (&Conversation{Story: story}).Transcript())
}

func TestTranscript_ACommandAppearsOnce(t *testing.T) {
	t.Parallel()
	long := "/fix " + strings.Repeat("x", 2*tracker.CommentMaxBytes)
	for text, want := range map[string]string{
		"/fix use the cache":           "Comment by mona:\nCommand: /fix use the cache",
		"> It is slow.\n\n`/fix` this": "Comment by mona:\n> > It is slow.\nCommand: /fix this",
		long:                           "Comment by mona:\nCommand: " + long,
	} {
		comments := []tracker.Comment{monaWrote("1", 0, tracker.Clip(text, tracker.CommentMaxBytes)), monaWrote("2", 1, "and test it")}
		row := &Effect{Event: Event{BoardEvent: tracker.BoardEvent{Actor: comments[0].Actor, CommentID: "1", Comment: &tracker.CommentText{Text: text}}}}
		event := LaunchEvent{Event: row.Event, Conversation: NewConversation(row, comments)}
		require.Equal(t, want+"\n\nComment by mona:\n> and test it", event.TranscriptSince(time.Time{}))
	}
}

func TestW15_OnlyTrustedTextsEnterAStory(t *testing.T) {
	t.Parallel()
	const pulls = "https://git.example.com/octo/hello/pulls/"
	outsider := tracker.Account{Login: "eve", Presumed: tracker.Outsider}
	card := &tracker.Card{}
	card.TrackPull(&tracker.PullRequest{URL: pulls + "2", State: tracker.PullOpen, Author: outsider}, true)
	card.TrackPull(&tracker.PullRequest{URL: pulls + "3", State: tracker.PullOpen}, true)
	card.TrackPull(&tracker.PullRequest{URL: pulls + "4", State: tracker.PullOpen, Author: outsider}, true)
	card.ReportLink(pulls + "4")
	var comments []tracker.Comment
	for text, with := range map[string]func(*tracker.Comment){
		"no: an outsider":                func(c *tracker.Comment) { c.Account = outsider },
		"no: an action":                  func(c *tracker.Comment) { c.Actor.Kind = tracker.ActorSystem },
		"no: a bot of the tracker":       func(c *tracker.Comment) { c.Actor = tracker.Actor{Kind: tracker.ActorBot, ID: "coder", Via: "hook:1"} },
		"no: an outsider's pull request": func(c *tracker.Comment) { c.URL = pulls + "2#issuecomment-1" },
		"yes: a member's pull request":   func(c *tracker.Comment) { c.URL = pulls + "3#issuecomment-1" },
		"yes: a reported pull request":   func(c *tracker.Comment) { c.URL = pulls + "4#issuecomment-1" },
		"yes: a run":                     func(c *tracker.Comment) { c.Actor = tracker.Actor{Kind: tracker.ActorBot, ID: "coder~abc123"} },
	} {
		comment := monaWrote(text, 0, text)
		with(&comment)
		comments = append(comments, comment)
	}
	story := NewStory(&Effect{}, card, comments, nil)
	require.Equal(t, []string{pulls + "3", pulls + "4"}, story.PullRequests)
	require.Len(t, story.Entries, 3)
	text := (&Conversation{Story: story}).Transcript()
	require.NotContains(t, text, "no:")
	require.Contains(t, text, "A run of coder commented:\n> yes: a run")
}

func TestStory_RunsDisplaceNoPersonsText(t *testing.T) {
	t.Parallel()
	comments := []tracker.Comment{monaWrote("plan", 0, "Never touch the schema")}
	for n := range tracker.CommentsMax - 1 {
		comments = append(comments, tracker.Comment{ID: strconv.Itoa(n), Actor: tracker.Actor{Kind: tracker.ActorBot, ID: "coder"}, At: storyAt(n + 1), Body: strings.Repeat("x", 1024)})
	}
	story := NewStory(&Effect{}, &tracker.Card{}, comments, nil)
	require.Len(t, story.Entries, 1+storyMaxBytes/1024)
	require.Equal(t, "plan", story.Entries[0].ID)
	require.Equal(t, "198", story.Entries[len(story.Entries)-1].ID)
	require.Contains(t, (&Conversation{Story: story}).Transcript(), fmt.Sprint("left out: ", len(comments)-len(story.Entries)))
}

func TestReplies_StayBounded(t *testing.T) {
	t.Parallel()
	replies := []Reply{{ID: "first", Question: "Which branch?"}}
	add := func(n int, r Reply) {
		for range n {
			replies = makeRoom(append(replies, r))
		}
	}
	add(3*repliesKept, Reply{Question: "May I?", Confirms: true})
	add(repliesKept, Reply{Text: "a comment"})
	add(1, Reply{Question: "May I?", Confirms: true})
	require.Len(t, replies, 2*repliesKept, "answers displace no comment")
	require.Equal(t, "first", replies[0].ID, "confirmations go first")

	add(repliesKept, Reply{Question: strings.Repeat("q", DetailMaxBytes), Text: strings.Repeat("a", tracker.CommentTextMaxBytes)})
	require.Len(t, replies, repliesKept+repliesMaxBytes/(DetailMaxBytes+tracker.CommentTextMaxBytes))
}

func TestStory_AnEarlierAnswerFollowsItsComment(t *testing.T) {
	t.Parallel()
	comment, card := monaWrote("1", 1000, "The new one"), &tracker.Card{}
	comment.URL = "https://tracker.example/1"
	comment.EditedAt = storyAt(2000)
	earlier := []Effect{{ID: "earlier", Run: &Run{Replies: []Reply{{ID: comment.ID, Question: "Which?", Text: "The old one"}}}}}
	require.Equal(t, "The new one", NewStory(&Effect{}, card, []tracker.Comment{comment}, earlier).Entries[0].Text)

	card.RemoveComment(nil, &comment)
	require.Empty(t, NewStory(&Effect{}, card, nil, earlier).Entries)
}
