# For .ci/release, which runs nFPM in a folder with the files of one system.
name: jubatus
version: ${VERSION}
arch: ${GOARCH}
maintainer: The Jubatus maintainers
description: Distributed online machine learning
license: Apache-2.0
section: science
contents:
  - {src: bin, dst: /usr/bin, type: tree}
  - {src: completions/jubatus.bash, dst: /usr/share/bash-completion/completions/jubatus}
  - {src: completions/jubatus.fish, dst: /usr/share/fish/vendor_completions.d/jubatus.fish}
  - {src: completions/jubatus.zsh, dst: /usr/share/jubatus/completion.zsh}
  - {src: LICENSE, dst: /usr/share/doc/jubatus/LICENSE}
  - {src: third-party.txt, dst: /usr/share/doc/jubatus/third-party.txt}
  - {src: ../package/jubatus.service, dst: /usr/lib/systemd/system/jubatus.service}
  - {src: ../package/default, dst: /etc/default/jubatus, type: config|noreplace, file_info: {mode: 0600}}
scripts:
  postinstall: ../package/postinstall
  preremove: ../package/preremove
overrides:
  deb: {depends: [passwd]}
  rpm: {depends: [shadow-utils]}
