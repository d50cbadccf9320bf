<!-- Links to the parts of a page. The open part is in the URL. -->
<script lang="ts">
  let { label, tabs, current }: { label: string; tabs: { id: string; title: string; href: string }[]; current: string } =
    $props();
</script>

<nav class="tab-links" aria-label={label}>
  {#each tabs as { id, title, href } (id)}<a {href} aria-current={id === current ? 'true' : undefined}>{title}</a>{/each}
</nav>

<!-- prettier-ignore -->
<style>
  .tab-links { display: flex; flex-wrap: wrap; gap: 0 var(--s4); margin-bottom: var(--s4); border-bottom: 1px solid var(--line);
    font-size: var(--t2); }
  a { display: flex; align-items: center; min-height: max(32px, var(--tap)); margin-bottom: -1px;
    border-bottom: 2px solid transparent; color: var(--muted); }
  a:hover { color: var(--ink); text-decoration: none; }
  a[aria-current] { border-color: var(--water); color: var(--ink); font-weight: 600; }
</style>
