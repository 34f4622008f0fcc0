# Runs the tests after each push to GitLab. Keep your repository private.
test:
  image: gcc:16
  timeout: 30 minutes
  before_script:
    - make deps-student
  script:
    - make test LAB=@NUMBER@
