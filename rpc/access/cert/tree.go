package cert

// Nodes of the coordination tree that say who may connect, and that a restore deletes.
const (
	// InvitationsPath has the invitations for machines. One in a backup may have been used since.
	InvitationsPath = "/jubatus/access/invitations"

	// GenerationPath has a random text. If that changes, agents know that the lists of tokens
	// and certificates may have gone back in time.
	GenerationPath = "/jubatus/access/generation"
)

// CertificatesPath has an entry for each certificate that was issued, by name. Agents restore those of their cluster.
const CertificatesPath = "/jubatus/access/certificates"

// AuthoritiesPath has an ephemeral node for each agent that has the authority's key.
const AuthoritiesPath = "/jubatus/access/authorities"
