// SPDX-License-Identifier: Apache-2.0

const LENGTH_MIN = 60;

/**
 * Partitions the network when the user drags a line across the ring. Touch screens get a button instead, because dragging scrolls the page.
 */
export function listenToDrags(lab, rings) {
  let line = null;
  const pointIn = (svg, event) => new DOMPoint(event.clientX, event.clientY).matrixTransform(svg.getScreenCTM().inverse());
  rings.addEventListener('pointerdown', event => {
    const svg = event.target.closest('svg');
    if (event.pointerType === 'touch' || event.button !== 0 || !svg || event.target.closest('[data-member], [data-message], .reference'))
      return;
    const from = pointIn(svg, event);
    line = { svg, from, to: from, element: document.createElementNS(svg.namespaceURI, 'line') };
    line.element.setAttribute('class', 'drawn');
    svg.append(line.element);
  });
  addEventListener('pointermove', event => {
    if (!line)
      return;
    line.to = pointIn(line.svg, event);
    for (const [name, value] of Object.entries({ x1: line.from.x, y1: line.from.y, x2: line.to.x, y2: line.to.y }))
      line.element.setAttribute(name, value);
  });
  addEventListener('pointerup', () => {
    if (!line)
      return;
    const { from, to, element } = line;
    line = null;
    element.remove();
    if (Math.hypot(to.x - from.x, to.y - from.y) < LENGTH_MIN)
      return;
    const isLeft = ([, place]) => (to.x - from.x) * (place.y - from.y) > (to.y - from.y) * (place.x - from.x);
    const places = [...lab.view.ring.places];
    const sides = [places.filter(isLeft), places.filter(place => !isLeft(place))].map(side => side.map(([id]) => id).join(' '));
    if (sides.every(Boolean))
      lab.act(`cut ${sides.join(' / ')}`);
  });
}
