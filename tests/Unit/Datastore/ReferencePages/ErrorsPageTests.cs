// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using System.Text.RegularExpressions;
using Grpc.Core;
using Raft.KeyValue;
using Raft.Node;
using Raft.Server.Settings;

namespace Raft.ReferencePages.Tests;

/// <summary>
/// Compares <c>docs/reference/errors.md</c> with the code. Its rows are written by hand, because only a person can name a remedy. An
/// ellipsis in a row is the variable part of a message.
/// </summary>
public sealed partial class ErrorsPageTests
{
    /// <summary>The gRPC library sends this message before the request reaches the server's own code.</summary>
    private const string LibraryMessage = "Received message exceeds the maximum configured message size.";

    /// <summary>This class only replays the log entries of an old release, so no client receives its errors.</summary>
    private const string ReplayClass = "CostLimitReplay";

    private static readonly string[][] Rows =
    [
        .. from line in File.ReadLines(Path.Combine(Repository.Root, "docs", "reference", "errors.md"))
           where line.StartsWith("| `", StringComparison.Ordinal)
           select line.Split('|', StringSplitOptions.TrimEntries)[1..^1],
    ];

    /// <summary>The code that answers clients, with strings that span lines joined.</summary>
    private static readonly string Code = Concatenation().Replace(
        string.Concat(
            from project in new[] { "KeyValue", "Node", "Serving", "Storage", "Server" }
            from file in Directory.EnumerateFiles(Path.Combine(Repository.Root, "datastore", project), "*.cs", SearchOption.AllDirectories)
            where Path.GetFileNameWithoutExtension(file) != ReplayClass
            select File.ReadAllText(file)),
        "");

    private static IEnumerable<(string Message, string Code)> Constants =>
        ConstantsOf<StoreError>(typeof(StoreError)).Select(error => (error.Message, error.Kind.ToString()))
            .Concat(ConstantsOf<NodeError>(typeof(NodeError)).Select(error => (error.Message, error.Kind.ToString())))
            .Concat(ConstantsOf<Status>(typeof(SettingList)).Select(status => (status.Detail, status.StatusCode.ToString())));

    [Fact]
    public void Each_row_has_a_code_a_cause_and_a_remedy() =>
        Assert.Empty(Rows.Where(row => row.Length != 4 || row.Contains("")).Select(row => row[0]));

    [Fact]
    public void Each_constant_error_has_a_row_with_its_code() => Assert.Empty(
        from error in Constants
        where !Rows.Any(row => row[0] == $"`{error.Message}`" && row[1].Split(", ").Contains(error.Code))
        select $"{error.Code}: {error.Message}");

    [Fact]
    public void Each_message_that_the_code_composes_has_a_row()
    {
        var messages = Message().Matches(Code).Select(match => LongestPart(Hole().Split(match.Groups["text"].Value))).ToList();

        Assert.Contains("this member has been removed from the cluster", messages);
        Assert.Empty(messages.Where(text => !Rows.Any(row => row[0].Contains(text, StringComparison.Ordinal))).Distinct());
    }

    [Fact]
    public void Each_row_is_an_error_that_the_code_has() => Assert.Empty(
        from row in Rows
        let message = row[0].Trim('`')
        where message != LibraryMessage
        let text = LongestPart(Prefix().Replace(message, "").Split('…')).Replace("\"", "\\\"", StringComparison.Ordinal)
        where !Constants.Any(error => error.Message == message) && !Code.Contains(text, StringComparison.Ordinal)
        select message);

    private static string LongestPart(string[] parts) => parts.Select(part => part.Trim()).MaxBy(part => part.Length)!;

    /// <summary>Returns the values of all static fields of a type, in the assembly of another one.</summary>
    private static IEnumerable<T> ConstantsOf<T>(Type neighbor) => neighbor.Assembly.GetTypes()
        .Where(static type => !type.ContainsGenericParameters && type.Name != ReplayClass)
        .SelectMany(static type => type.GetFields(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static))
        .Where(static field => field.FieldType == typeof(T))
        .Select(static field => (T)field.GetValue(null)!);

    [GeneratedRegex("""
        "(?:(?:etcdserver|raftserver|auth|bcrypt|election|mutex|mvcc): |\{OwnPrefix\})(?<text>[a-z{][^"\n]*)"
        """)]
    private static partial Regex Message();

    [GeneratedRegex("^[a-z]+: ")]
    private static partial Regex Prefix();

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex Hole();

    [GeneratedRegex("\"\\s*\\+ \\$?\"")]
    private static partial Regex Concatenation();
}
