package web

import (
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
)

// No page repeats a secret, so a form that comes back has lost the one that was typed. An empty input would keep the
// stored secret, or generate one. So the template "retype" asks for the secret, and checkRetyped insists on it.

const (
	// retypeField names the input whose secret was lost.
	retypeField = "retype"
	// withoutSecretField is the tick with which the visitor gives that secret up.
	withoutSecretField = "without-secret"
)

// Lost reports whether the visitor has typed a secret into an input, in this request or an earlier one of the form.
func (f form) Lost(name string) bool {
	return strings.TrimSpace(f.Values.Get(name)) != "" || stillLacks(f, name)
}

func stillLacks(f form, name string) bool {
	isEmpty := strings.TrimSpace(f.Values.Get(name)) == ""
	return isEmpty && f.Values.Get(retypeField) == name && !f.Values.Has(withoutSecretField)
}

// checkRetyped rejects a form that has asked for a secret again, and is sent without it.
func (c *call) checkRetyped(name string) error {
	if !stillLacks(form{Values: c.PostForm}, name) {
		return nil
	}
	return &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Detail: "nothing was done, because the secret that you typed is missing. Enter it again"}
}
