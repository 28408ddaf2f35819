package web

import (
	"net/http"
	"strings"
)

// confirmation is a page that asks before something is deleted or revoked. Its form is sent to its own
// address.
type confirmation struct {
	Question string
	// Subject is the name of what the question is about, unless the question has it.
	Subject string
	// Effects say what is lost, and what stays.
	Effects []string
	// Button is the label of the button that does it; "" if Effects say why that is not possible.
	Button string
	// Choices are further buttons, which send a field.
	Choices []confirmChoice
	// Hidden are the form's fields.
	Hidden map[string]string
	// Back is the page to which Cancel leads.
	Back string
}

// confirmChoice is one of several ways to confirm.
type confirmChoice struct{ Label, Name, Value string }

// Shown implements preview.
func (ask *confirmation) Shown() string {
	return textKey(ask.Question + "\n" + strings.Join(ask.Effects, "\n"))
}

// preview is the data of a page that says what its button does. Its form sends Shown in the field "shown".
type preview interface {
	// Shown changes with anything that the page says about the button's effect.
	Shown() string
}

// asShown makes a button do what its page has shown. If the page would now show something else, the change is
// rejected, so that the visitor gets the new preview.
func asShown(show func(*call) (*page, error), do func(*call) (string, error)) func(*call) (string, error) {
	return func(c *call) (string, error) {
		if !c.PostForm.Has("shown") {
			return do(c)
		}
		now, err := show(c)
		if err != nil {
			return "", err
		}
		// Any other page is an error, which the change will get too.
		if data, ok := now.Data.(preview); ok && data.Shown() != c.PostForm.Get("shown") {
			return "", formConflict("nothing was done, because the effect has changed in the meantime. Review it again")
		}
		return do(c)
	}
}

func (c *call) confirm(ask *confirmation) *page {
	if !c.canEdit() {
		return readOnly()
	}
	return &page{Template: "confirm", Title: ask.Question, Main: "page narrow", Data: ask}
}

func readOnly() *page { return errorPage(http.StatusForbidden, "ask an editor or an admin") }
