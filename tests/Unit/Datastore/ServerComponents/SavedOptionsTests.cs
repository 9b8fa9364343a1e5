// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;
using Raft.Client.Connections;
using Raft.Client.Settings;
using Raft.Server.Settings;

namespace Raft.ServerComponents.Tests;

/// <summary>Flag files and variables as people save them.</summary>
public sealed class SavedOptionsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("--data-dir='/a b'", "/a b")]
    [InlineData("--data-dir '/a \"b\"'", "/a \"b\"")]
    [InlineData("'--data-dir=/a'\r--name=b", "/a")]
    [InlineData("--name b \\\r\n  --data-dir=/a # the fast disk\r\n", "/a")]
    [InlineData("--name=b\n\uFEFF--data-dir=/a#1", "/a#1")]
    [InlineData("--data-dir=/o'brien --name=o'neill", "/o'brien")]
    [InlineData("--data-dir=\"'/a'\"", "'/a'")]
    [InlineData("--data-dir='' --name='b'", "b.raft")]
    public void A_flag_file_has_the_quotes_of_a_shell(string text, string directory) =>
        Assert.Equal(directory, Read([$"@{Save(Encoding.UTF8.GetBytes(text))}"]).DataDirectory);

    [Theory]
    [InlineData("utf-8", "")]
    [InlineData("utf-8", "\uFEFF")]
    [InlineData("utf-16", "\uFEFF")]
    [InlineData("utf-16BE", "\uFEFF")]
    public void Files_can_have_any_Unicode_encoding(string name, string mark)
    {
        var encoding = Encoding.GetEncoding(name);

        Assert.Equal("zürich", Read([$"@{Save(encoding.GetBytes($"{mark}--name=zürich\r\n"))}"]).Name);
        Assert.Equal("zürich", Read([], ("RAFT_CONFIG_FILE", $"'{Save(encoding.GetBytes($"{mark}name: zürich\r\n"))}'\r")).Name);
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void Files_in_UTF_16_without_a_byte_order_mark_are_refused(string name)
    {
        const string Remedy = "UTF-16 without a byte order mark does; save it as UTF-8";
        var encoding = Encoding.GetEncoding(name);
        var pem = Save(encoding.GetBytes(PemEncoding.WriteString("CERTIFICATE", [1])));

        Assert.Contains(Remedy, Refuse([$"@{Save(encoding.GetBytes("--data-dir=/a\r\n"))}"]), StringComparison.Ordinal);
        Assert.Contains(Remedy, Refuse([$"--config-file={Save(encoding.GetBytes("data-dir: /a\r\n"))}"]), StringComparison.Ordinal);
        Assert.Contains(Remedy, Assert.Throws<IOException>(() => PemText.Read(pem)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'secret' \n")]
    [InlineData("\uFEFF'secret' \r\n")]
    public void A_password_file_loses_only_its_byte_order_mark_and_its_line_end(string text) =>
        Assert.Equal("'secret' ", SettingText.DecodeLine(Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void A_PEM_file_can_end_with_a_zero_byte()
    {
        var block = PemEncoding.WriteString("CERTIFICATE", [1]);
        var file = Save(Encoding.UTF8.GetBytes($"{block}\n\0"));

        Assert.Equal(block, PemText.FindBlock(PemText.Read(file), "CERTIFICATE"));
    }

    [Theory]
    [InlineData("RAFT_DATA_DIR", "\"/a\"\r")]
    [InlineData("\uFEFFETCD_DATA_DIR", "'/a'")]
    public void A_variable_loses_its_quotes(string name, string value) => Assert.Equal("/a", Read([], (name, value)).DataDirectory);

    [Theory]
    [InlineData("'/a'")]
    [InlineData("\u201C/a\u201D")]
    public void An_argument_keeps_its_quotes_with_a_warning(string directory) =>
        Assert.Contains("begins with a quote", Assert.Single(Read([$"--data-dir={directory}"]).Notices), StringComparison.Ordinal);

    [Fact]
    public void A_quoted_value_is_refused_while_a_directory_has_its_quotes_in_its_name()
    {
        // A path that begins with a quote is relative to the working directory.
        var plain = Path.GetRandomFileName();
        var name = $"'{plain}'";
        var flags = $"@{Save(Encoding.UTF8.GetBytes($"--data-dir={name}"))}";
        Assert.Equal(plain, Read([flags]).DataDirectory);

        var directory = Directory.CreateDirectory(name);
        try
        {
            string[] errors = [Refuse([flags]), Refuse([], ("ETCD_DATA_DIR", $"{name}\r"))];
            Assert.All(errors, error => Assert.Contains($"{directory.FullName} exists", error, StringComparison.Ordinal));
            Assert.Throws<SettingException>(() => OptionsReader.ReadOnly(["data-dir"], [], one => one == "RAFT_DATA_DIR" ? name : null));
            Assert.Equal(directory.FullName, Read([], ("RAFT_DATA_DIR", directory.FullName)).DataDirectory);

            directory.MoveTo($"{name}.raft");
            Assert.Contains($"{name}.raft exists", Refuse([], ("RAFT_NAME", name)), StringComparison.Ordinal);
        }
        finally
        {
            directory.Delete();
        }
    }

    private static ServerOptions Read(string[] arguments, params (string Name, string Value)[] variables)
    {
        var error = new StringWriter();
        var (options, _) = OptionsReader.Read(arguments, variables.ToDictionary().GetValueOrDefault, error);
        Assert.True(options is not null, error.ToString());
        return options;
    }

    private static string Refuse(string[] arguments, params (string Name, string Value)[] variables)
    {
        var error = new StringWriter();
        var (_, exitCode) = OptionsReader.Read(arguments, variables.ToDictionary().GetValueOrDefault, error);
        Assert.Equal(OptionsReader.BadSettings, exitCode);
        return error.ToString();
    }

    private string Save(byte[] content)
    {
        var path = Path.Combine(_folder.FullName, Path.GetRandomFileName());
        File.WriteAllBytes(path, content);
        return path;
    }
}
