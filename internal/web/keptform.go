package web

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
)

// A form that arrives without a session is not executed. It goes back to the browser, in the hidden fields of a
// sign-in page, so the server stores nothing for a visitor whom it doesn't know. After the sign-in, a 307 redirect
// makes the browser send the fields to their original address.

const keptPath = "/sign-in/again"

// These fields are added to a kept form.
const (
	keptToken = "sign-in-token"
	// keptFrom is the page that had the form, which is no longer the referrer.
	keptFrom = "sign-in-from"
)

// keptFields has the values of the added fields, and of formKey.
type keptFields struct{ token, from, key string }

// take removes the added fields from a form, so that its handler gets the form as it was first sent.
func (k *keptFields) take(form url.Values) {
	k.token = cmp.Or(k.token, form.Get(keptToken))
	k.from = cmp.Or(k.from, form.Get(keptFrom))
	k.key = cmp.Or(k.key, form.Get(formKey))
	form.Del(formKey)
	form.Del(keptToken)
	form.Del(keptFrom)
}

// keptForm is the data of the page that keeps a form.
type keptForm struct {
	signInPage
	Action string
	Fields url.Values
	// ForMember is set if the ended session was that of the application's member.
	ForMember bool
}

// keepForm responds to a form that was sent to an address without a session.
func (p *Pages) keepForm(c *call, address string) {
	if !p.readForm(c) {
		return
	}
	data := keptForm{signInPage: p.signInPage("/"), Action: keptPath + "?to=" + url.QueryEscape(address), Fields: url.Values{}}
	data.ForMember = p.formerTenant(c.Request) != ""
	maps.Copy(data.Fields, c.PostForm)
	data.Fields.Set(keptFrom, c.back())
	c.Me = nil
	p.respond(c, &page{Template: "kept-form", Title: "Sign in again", Class: "door", Data: data, Status: http.StatusUnauthorized})
}

// resendForm signs the visitor in, unless they have done that in another tab, and has the browser send the kept form.
func (p *Pages) resendForm(w http.ResponseWriter, r *http.Request) {
	c := p.newCall(w, r)
	address := pageOrRoot(r.URL.Query().Get("to"))
	if !p.readForm(c) {
		return
	}
	typed := c.kept.token
	why, err := p.rejectToken(c, cmp.Or(typed, p.session(r)))
	switch {
	case err != nil:
		c.form.Problem = "The sign-in could not be checked. Retry in a moment."
	case why != "" && typed == "" && p.formerTenant(r) != "":
		c.form.Problem = "This browser is not signed in yet. Open this page from " + p.Application.Name + " in another tab."
	case why != "" && typed == "":
		c.form.Problem = "This browser is not signed in yet. Enter your token, or use another tab to sign in."
	case why != "":
		c.form.Errors = map[string]string{keptToken: why}
	default:
		if typed != "" {
			p.startSession(w, r, typed, sessionAge)
		}
		http.Redirect(w, r, address, http.StatusTemporaryRedirect) //nolint:gosec // checked by isPage
		return
	}
	p.keepForm(c, address)
}
