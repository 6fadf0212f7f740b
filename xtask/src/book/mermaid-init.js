// Draws the diagrams in the colours of the book's theme. mdbook-mermaid's own script fails on the theme menu of mdBook 0.5.
(() => {
    const page = document.documentElement;
    const currentTheme = () => (page.matches('.ayu, .coal, .navy') ? 'dark' : 'default');

    const theme = currentTheme();
    mermaid.initialize({ startOnLoad: true, theme });

    const observer = new MutationObserver(() => {
        if (currentTheme() !== theme && document.querySelector('.mermaid')) {
            location.reload();
        }
    });
    observer.observe(page, { attributeFilter: ['class'] });
})();
