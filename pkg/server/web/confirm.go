package web

import "net/http"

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

func (c *call) confirm(ask *confirmation) *page {
	if !c.canEdit() {
		return readOnly()
	}
	return &page{Template: "confirm", Title: ask.Question, Main: "page narrow", Data: ask}
}

func readOnly() *page { return errorPage(http.StatusForbidden, "ask an editor or an admin") }
