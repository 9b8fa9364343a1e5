// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Text.Json;

namespace Raft.Processes;

/// <summary>A scrape target and the labels to add to its series. Labels that the target exports take precedence.</summary>
public sealed record PrometheusTarget(string Url, IReadOnlyDictionary<string, string> Labels);

/// <summary>A real Prometheus server that scrapes its targets and evaluates its rules every second.</summary>
public sealed class Prometheus : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-prometheus-");
    private readonly HttpClient _http = new();
    private readonly ChildProcess _process;

    private Prometheus(IEnumerable<PrometheusTarget> targets, string rules)
    {
        // Write the configuration as JSON, which is valid YAML.
        var configuration = new
        {
            global = new { scrape_interval = "1s", scrape_timeout = "1s", evaluation_interval = "1s" },
            rule_files = new[] { Write("rules.json", rules) },
            scrape_configs = new[]
            {
                new
                {
                    job_name = "test",
                    honor_labels = true,
                    static_configs = targets.Select(
                        static target => new { targets = new[] { new Uri(target.Url).Authority }, labels = target.Labels }),
                },
            },
        };
        var address = $"127.0.0.1:{FreePort.Take()}";
        _http.BaseAddress = new($"http://{address}");
        _process = ChildProcess.Start("prometheus",
        [
            $"--config.file={Write("prometheus.json", JsonSerializer.Serialize(configuration))}",
            $"--storage.tsdb.path={Path.Combine(_folder.FullName, "data")}", $"--web.listen-address={address}", "--log.level=error",
        ]);
    }

    /// <param name="targets">The scrape targets.</param>
    /// <param name="rules">The contents of a rule file, as YAML or JSON.</param>
    public static Prometheus Start(IEnumerable<PrometheusTarget> targets, string rules = "{}") => new(targets, rules);

    /// <summary>Returns the number of series that an instant query yields, or 0 while Prometheus is starting.</summary>
    /// <exception cref="InvalidOperationException">The query is invalid.</exception>
    public async Task<int> CountAsync(string query)
    {
        try
        {
            using var response = await _http.GetAsync(new Uri("/api/v1/query?query=" + Uri.EscapeDataString(query), UriKind.Relative));
            var text = await response.Content.ReadAsStringAsync();
            if (response.StatusCode == HttpStatusCode.BadRequest)
                throw new InvalidOperationException($"{query}: {text}");
            return response.IsSuccessStatusCode
                ? JsonDocument.Parse(text).RootElement.GetProperty("data").GetProperty("result").GetArrayLength()
                : 0;
        }
        catch (HttpRequestException) when (!_process.HasExited)
        {
            return 0;
        }
    }

    /// <summary>Waits until each of the queries has returned a series at least once.</summary>
    /// <returns>The queries that returned no series within the timeout.</returns>
    public async Task<IReadOnlyList<string>> FindEmptyAsync(IEnumerable<string> queries, TimeSpan timeout)
    {
        var empty = queries.ToList();
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        for (var deadline = DateTime.UtcNow + timeout; empty.Count > 0 && DateTime.UtcNow < deadline; await pause.WaitForNextTickAsync())
        {
            for (var i = empty.Count - 1; i >= 0; i--)
            {
                if (await CountAsync(empty[i]) > 0)
                    empty.RemoveAt(i);
            }
        }

        return empty;
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    private string Write(string name, string content)
    {
        var path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, content);
        return path;
    }
}
