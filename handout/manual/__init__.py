"""Checks the course's pages, and builds its web site from them.

    markdown    finds links, headings and code in a page
    commands    resolves the commands that a page prints
    pages       `make pages-check`
    reference   updates the generated tables
    headers     turns a C header into a page
    figures     puts a figure's content into words
    lectures    declares the plan of lectures, and collects their pages
    home        writes the site's front page
    content     collects a term's pages, in the release that it handed out
    website     `make site`, with mkdocs.yml, hooks.py and theme/
"""
