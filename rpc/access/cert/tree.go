package cert

// Nodes of the coordination tree that say who may connect, and that a restore deletes.
const (
	// InvitationsPath holds the invitations for machines. An invitation in a backup may have been used since the backup.
	InvitationsPath = "/jubatus/access/invitations"

	// GenerationPath holds a random string. When it changes, agents know that the token and certificate lists may have
	// been rolled back.
	GenerationPath = "/jubatus/access/generation"
)

// CertificatesPath has an entry for each certificate that was issued, by name. Agents restore those of their cluster.
const CertificatesPath = "/jubatus/access/certificates"

// AuthoritiesPath has an ephemeral node for each agent that has the authority's key.
const AuthoritiesPath = "/jubatus/access/authorities"
