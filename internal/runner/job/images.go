package job

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/visible"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The limits for one prompt. In Base64, an image stays within the 5 MiB that Anthropic's API accepts.
const (
	imagesMax      = 10
	imageMaxBytes  = 3840 << 10
	imagesMaxBytes = 12 << 20
)

var (
	imageTypes = []string{"image/png", "image/jpeg", "image/gif", "image/webp"}
	link       = lazyregexp.MustCompile(`https?://[\w.:/%@~-]*\w`)
)

// Attachments is the runner's forge.
type Attachments interface {
	IsAttachment(link string) bool
	Download(ctx context.Context, link string, maxBytes int) ([]byte, error)
}

// Image is one that a person has attached.
type Image struct {
	Link, MediaType string
	Data            []byte
}

// Images downloads the images that trusted or approved text in a prompt attaches. It returns a sentence for
// each attachment that it leaves out. If there are too many, the latest count.
func (j *Job) Images(ctx context.Context, prompt string) (images []Image, notes []string, err error) {
	links := j.attachedIn(prompt)
	if surplus := len(links) - imagesMax; surplus > 0 {
		notes = append(notes, fmt.Sprintf("Only the last %d of %d attachments were downloaded.", imagesMax, len(links)))
		links = links[surplus:]
	}
	room := imagesMaxBytes
	for _, address := range slices.Backward(links) {
		limit := min(room, imageMaxBytes)
		data, err := j.Attachments.Download(ctx, address, limit+1)
		leaveOut := func(why string) {
			notes = append(notes, fmt.Sprintf("The attachment %s is left out: %s.", address, why))
		}
		switch mediaType := http.DetectContentType(data); {
		case cause.Of(err) != cause.Card:
			return nil, nil, fmt.Errorf("download %s: %w", address, err)
		case err != nil:
			leaveOut(err.Error())
		case len(data) > limit:
			leaveOut("it is too large")
		case !slices.Contains(imageTypes, mediaType):
			leaveOut("it is no PNG, JPEG, GIF or WebP image")
		default:
			room -= len(data)
			images = slices.Insert(images, 0, Image{Link: address, MediaType: mediaType, Data: data})
		}
	}
	return images, notes, nil
}

func (j *Job) attachedIn(prompt string) (links []string) {
	if j.Attachments == nil {
		return nil
	}
	trusted := link.FindAllString(j.trustedText(), -1)
	for _, address := range link.FindAllString(prompt, -1) {
		if j.Attachments.IsAttachment(address) && slices.Contains(trusted, address) && !slices.Contains(links, address) {
			links = append(links, address)
		}
	}
	return links
}

// trustedText returns what trusted people have written or approved. A link in a bot's text or a check's output must
// not make the runner use its token.
func (j *Job) trustedText() string {
	var texts []string
	add := func(text, page string, files []tracker.Attachment) {
		texts = append(texts, trigger.PromptPost("", text, page, files))
	}
	if card := j.Run.Card; card != nil && isVouchedFor(card) {
		texts = issue(&j.Run.LaunchBody, visible.Markdown)
	}
	for _, entry := range j.story().Entries {
		if entry.By != "" {
			add(entry.Text, entry.URL, entry.Attachments)
		}
	}
	for _, f := range j.Run.Event.Feedback {
		for _, thread := range f.Threads {
			for _, comment := range thread.Comments {
				if !comment.Bot {
					add(comment.Text, f.PullRequest, nil)
				}
			}
		}
		for _, review := range f.Reviews {
			add(review.Text, f.PullRequest, nil)
			for _, comment := range review.Comments {
				add(comment.Text, f.PullRequest, nil)
			}
		}
	}
	for _, reply := range j.Heard {
		reply.Question = ""
		isEdit := reply.Title != ""
		if !isEdit || isVouchedFor(j.Run.Card) {
			texts = append(texts, reply.Transcript())
		}
	}
	return strings.Join(texts, "\n")
}

// isVouchedFor reports whether a trusted person has written or approved a card's text.
func isVouchedFor(card *trigger.LaunchCard) bool {
	if card.Author == nil {
		return card.External == nil
	}
	return !card.Author.Outsider || card.Author.Approved
}
