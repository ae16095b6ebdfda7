name: Synod
description: Installs the program synod from a release, and runs scenarios as tests
inputs:
  version:
    description: Tag of the release, such as v0.2.0
    default: latest
  repository:
    description: Repository with the releases
    default: ${{ github.action_repository }}
  test:
    description: Files, folders or names to test, with options of `synod test`; empty to install only
    default: ""
runs:
  using: composite
  steps:
    - shell: bash
      env:
        VERSION: ${{ inputs.version }}
        REPOSITORY: ${{ inputs.repository }}
      run: |
        if [ "$VERSION" = latest ]; then path=latest/download; else path="download/$VERSION"; fi
        name="synod-$(uname -m)-linux"
        curl -fsSL --retry 3 "$GITHUB_SERVER_URL/$REPOSITORY/releases/$path/$name.tar.gz" |
          tar -xz -C "$RUNNER_TEMP"
        echo "$RUNNER_TEMP/$name" >> "$GITHUB_PATH"
    - if: inputs.test != ''
      shell: bash
      env:
        ARGUMENTS: ${{ inputs.test }}
      run: |
        read -ra arguments <<< "$ARGUMENTS"
        synod test "${arguments[@]}" --junit junit.xml --github
