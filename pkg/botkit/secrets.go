package botkit

import "slices"

// MaskAlso sets a source of further secrets, such as those from a file. They are masked in the run's output, progress,
// questions and result. secrets is called for each text, also concurrently.
func (r *Run) MaskAlso(secrets func() []string) { r.moreSecrets.Store(&secrets) }

// textSecrets returns the values that are masked in texts.
func (r *Run) textSecrets() []string {
	if more := r.moreSecrets.Load(); more != nil {
		return slices.Concat(r.secrets, (*more)())
	}
	return r.secrets
}
