// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Google.Protobuf;
using Raft.Client;
using Raft.Client.Commands;
using Raft.KeyValue.Tenants;
using Raft.Protocol.V1;
using Raft.Server.Settings;
using Command = System.CommandLine.Command;

namespace Raft.Server.Commands;

/// <summary>The <c>history</c> command: the recent changes to a key or a prefix, without Kubernetes.</summary>
internal sealed class KeyHistoryCommand(Func<string, string?> environment, TextWriter output, TextWriter error)
{
    /// <summary>The word on the command line that selects this command.</summary>
    public const string Name = "history";

    private const int Interrupted = 130;

    private readonly Argument<string?> _key = new("KEY") { Description = "The key, or with --prefix, the start of the keys." };
    private readonly Option<bool> _prefix = new("--prefix") { Description = "Select all keys that start with KEY." };
    private readonly Option<string> _since = new("--since") { Description = "The earliest time: 10m, or 2026-12-17T01:30:00Z." };
    private readonly Option<int> _limit = new("--limit") { Description = "The number of lines.", DefaultValueFactory = _ => 30 };
    private readonly Option<bool> _values = new("--show-values") { Description = "List each change with its written or deleted value." };

    private readonly Option<string> _format = new Option<string>("--write-out", "-w", "--output", "-o") { Description = "Output format." }
        .AcceptOnlyFromAmong("simple", "json");

    /// <summary>Runs the command and returns its exit code.</summary>
    /// <param name="arguments">The arguments, starting with <see cref="Name"/>.</param>
    public Task<int> RunAsync(string[] arguments)
    {
        var command = new Command(Name, "Print when keys have changed, newest first.") { _key, _prefix, _since, _limit, _values, _format };
        command.SetAction(SearchAsync);
        return ClientCommand.RunAsync(command, arguments, output, error, _key);
    }

    private async Task<int> SearchAsync(ParseResult parsed, CancellationToken stop)
    {
        var key = ByteString.CopyFromUtf8(parsed.GetValue(_key));
        var keys = parsed.GetValue(_prefix) ? Prefixes.RangeOf(key)
            : key.IsEmpty ? throw new SettingException("the key is empty; add --prefix to select all keys")
            : (key, ByteString.Empty);
        var search = new HistorySearch(keys, parsed.GetValue(_since), parsed.GetValue(_limit), parsed.GetValue(_values));
        using var cluster = ConnectionFlags.Read(parsed, environment).Connect();
        await search.RunAsync(
            request => cluster.CallAsync(
                channel => new Revisions.RevisionsClient(channel).ListChangesAsync(request, ClusterClient.Options)),
            error.WriteLine, stop);
        await output.WriteLineAsync(parsed.GetValue(_format) == "json" ? search.ToJson().ToJsonString() : search.ToText());
        return search.IsInterrupted ? Interrupted : 0;
    }
}
