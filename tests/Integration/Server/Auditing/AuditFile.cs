// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;

namespace Raft.Server.Tests.Auditing;

/// <summary>A file for an audit log, in a temporary folder.</summary>
internal sealed class AuditFile : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-audit-");

    public string Path => $"{_folder}/audit.log";

    /// <summary>The complete lines so far.</summary>
    public List<JsonNode> Lines =>
        File.Exists(Path) ? [.. File.ReadAllText(Path).Split('\n')[..^1].Select(line => JsonNode.Parse(line)!)] : [];

    public string[] Options(string level) => [$"--audit-level={level}", $"--audit-output={Path}"];

    public async Task<JsonNode> AwaitAsync(string method, Func<JsonNode, bool>? condition = null)
    {
        JsonNode? found = null;
        await Until.TrueAsync(
            $"the audit log has {method}",
            () => (found = Lines.Find(line => (string?)line["method"] == method && condition?.Invoke(line) != false)) is not null);
        return found!;
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
