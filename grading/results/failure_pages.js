for (const place of document.querySelectorAll(".drawn"))
    place.addEventListener("toggle", async () => {
        if (!place.open || place.querySelector("iframe")) return;
        const text = atob(place.dataset.page);
        const bytes = Uint8Array.from(text, (c) => c.charCodeAt(0));
        const plain = new Blob([bytes]).stream()
            .pipeThrough(new DecompressionStream("gzip"));
        const frame = document.createElement("iframe");
        frame.title = "what the nodes did";
        frame.setAttribute("sandbox", "allow-scripts");
        frame.srcdoc = await new Response(plain).text();
        place.append(frame);
        frame.scrollIntoView();
    });
